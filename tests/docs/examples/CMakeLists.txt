# Compiles and runs the programs in examples/: nodes on loopback, on free ports. Where possible they
# link the shared library, so that they notice symbols it does not export. Users build them with
# examples/CMakeLists.txt, which tests/install checks.
set(examples ${PROJECT_SOURCE_DIR}/examples)

function(example name)
    add_executable(example_${name} ${examples}/${name}.cpp)
    target_link_libraries(example_${name} PRIVATE memberlist_warnings ${ARGN})
endfunction()

function(example_test name)
    memberlist_test(loopback "example: ${name}" ${ARGN})
endfunction()

foreach(name registry membership messaging raw_messages encrypted key_rotation own_transport)
    example(${name} memberlist::shared)
    example_test(${name} example_${name})
endforeach()

# The tutorial's program, in its three steps.
foreach(name hello hello_requests hello_service)
    example(${name} memberlist::shared)
endforeach()
example_test(hello QUICK ${CMAKE_CURRENT_SOURCE_DIR}/hello.py ${CMAKE_BINARY_DIR}/bin/example_hello)
example_test(hello_requests ${CMAKE_CURRENT_SOURCE_DIR}/hello_requests.sh ${CMAKE_BINARY_DIR}/bin)
example_test("no call of hello_service fails while the key rotates and the members restart"
    ${CMAKE_CURRENT_SOURCE_DIR}/hello_service.py ${CMAKE_BINARY_DIR}/bin)

# They need a Consul server, which `scripts/interop consul` has.
example(consul memberlist::serf_shared)
example(consul_service memberlist::consul)
example(consul_coroutine memberlist::consul memberlist_public_asio)

foreach(name coroutine requests server_shutdown)
    example(${name} memberlist::shared memberlist_public_asio)
    example_test(${name} example_${name})
endforeach()

example(status memberlist::status)
example_test(status QUICK example_status)

example(dskit_guest memberlist::transports)
example_test(dskit_guest QUICK example_dskit_guest)

foreach(name serf_events serf_queries serf_tags serf_ticker)
    example(${name} memberlist::serf_shared)
    example_test(${name} example_${name})
endforeach()

# The in-memory network needs the static library.
foreach(name virtual_network detection_time lossy_member shared_state cancellation)
    example(${name} memberlist::testing)
    example_test(${name} example_${name})
endforeach()

foreach(name serf_admission serf_keys serf_loops serf_network)
    example(${name} memberlist::serf_testing)
    example_test(${name} example_${name})
endforeach()

# A small service, and its test.
find_package(PkgConfig REQUIRED)
pkg_check_modules(httplib REQUIRED IMPORTED_TARGET cpp-httplib)
foreach(name serve serve_async)
    add_executable(example_${name} ${examples}/sharded_cache/${name}.cpp)
    target_link_libraries(example_${name} PRIVATE memberlist_warnings memberlist::status memberlist_public_asio PkgConfig::httplib)
endforeach()
example_test("sharded cache, as a service" ${CMAKE_CURRENT_SOURCE_DIR}/sharded_cache.sh ${CMAKE_BINARY_DIR}/bin)
add_executable(example_sharded_cache_test ${examples}/sharded_cache/cache_test.cpp)
target_link_libraries(example_sharded_cache_test PRIVATE memberlist_warnings memberlist::testing)
example_test("sharded cache, its test" example_sharded_cache_test)
memberlist_test_program(sharded_cache_test sharded_cache_test.cpp)
target_link_libraries(sharded_cache_test PRIVATE memberlist::testing)
example_test("sharded cache, overwritten values" sharded_cache_test)

example(join_go_cluster memberlist::shared)
memberlist_test(mixed "example: join_go_cluster" ${CMAKE_CURRENT_SOURCE_DIR}/join_go_cluster.sh ${CMAKE_BINARY_DIR}/bin)

example(join_serf_cluster memberlist::serf_shared)
memberlist_test(mixed "example: join_serf_cluster" ${CMAKE_CURRENT_SOURCE_DIR}/joining_example.py ${CMAKE_BINARY_DIR}/bin)

example(serf_server memberlist::serf_shared memberlist_public_asio)
example_test(serf_server ${CMAKE_CURRENT_SOURCE_DIR}/serf_server.py ${CMAKE_BINARY_DIR}/bin)

# `scripts/interop scheduler` also compares it with its original.
example(scheduler memberlist::serf_shared)
memberlist_test(mixed "example: scheduler" ${CMAKE_CURRENT_SOURCE_DIR}/scheduler.py ${CMAKE_BINARY_DIR}/bin)

memberlist_test_program(cloud_seeds_test cloud_seeds_test.cpp)
example_test(cloud_seeds cloud_seeds_test)

# `scripts/interop swap` runs it.
example(ported_registry memberlist::shared)

# The library does not depend on spdlog.
find_package(spdlog QUIET)
if(spdlog_FOUND)
    example(spdlog memberlist::shared spdlog::spdlog)
    example_test(spdlog example_spdlog)
else()
    message(WARNING "No spdlog: its example is SKIPPED (scripts/bootstrap)")
    example_test(spdlog sh -c "echo SKIPPED: no spdlog && exit 77")
endif()
