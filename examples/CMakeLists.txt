# Builds the examples against an installed library:
#
#   cmake -S . -B build -DCMAKE_PREFIX_PATH=$HOME/memberlist-install
#   cmake --build build
cmake_minimum_required(VERSION 3.22)
project(memberlist_examples LANGUAGES CXX)

find_package(memberlist 0.10 REQUIRED OPTIONAL_COMPONENTS asio status transports serf consul)
find_package(spdlog QUIET)
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
    pkg_check_modules(httplib QUIET IMPORTED_TARGET cpp-httplib)
endif()

# examples(SOURCE... LINK TARGET... [NEEDS TEXT]): makes a program of each source. If a target is
# missing, it leaves them out, and says what they need.
function(examples)
    cmake_parse_arguments(arg "" NEEDS LINK ${ARGN})
    foreach(library IN LISTS arg_LINK)
        if(NOT TARGET ${library})
            list(JOIN arg_UNPARSED_ARGUMENTS ", " sources)
            message(STATUS "Left out ${sources}: this needs ${arg_NEEDS}")
            return()
        endif()
    endforeach()
    foreach(source IN LISTS arg_UNPARSED_ARGUMENTS)
        cmake_path(GET source STEM program)
        add_executable(${program} ${source})
        target_link_libraries(${program} PRIVATE ${arg_LINK})
    endforeach()
endfunction()

examples(hello.cpp encrypted.cpp join_go_cluster.cpp key_rotation.cpp membership.cpp messaging.cpp
    own_transport.cpp ported_registry.cpp raw_messages.cpp registry.cpp
    LINK memberlist::memberlist)
examples(cancellation.cpp detection_time.cpp lossy_member.cpp shared_state.cpp virtual_network.cpp
    sharded_cache/cache_test.cpp
    LINK memberlist::testing NEEDS "the library memberlist::testing")
examples(coroutine.cpp requests.cpp server_shutdown.cpp
    LINK memberlist::asio NEEDS "Asio 1.22 or later (libasio-dev)")
examples(spdlog.cpp
    LINK memberlist::memberlist spdlog::spdlog NEEDS "spdlog (libspdlog-dev)")
examples(status.cpp
    LINK memberlist::status NEEDS "the component status")
examples(dskit_guest.cpp
    LINK memberlist::transports NEEDS "the component transports")
examples(consul.cpp join_serf_cluster.cpp scheduler.cpp serf_events.cpp serf_queries.cpp serf_tags.cpp
    serf_ticker.cpp
    LINK memberlist::serf NEEDS "the component serf")
examples(serf_server.cpp
    LINK memberlist::serf memberlist::asio NEEDS "the component serf, and Asio 1.22 or later (libasio-dev)")
examples(serf_admission.cpp serf_keys.cpp serf_loops.cpp serf_network.cpp
    LINK memberlist::serf_testing NEEDS "the component serf")

if(WIN32)
    message(STATUS "Left out the services: this needs POSIX signals")
    return()
endif()
examples(hello_requests.cpp hello_service.cpp
    LINK memberlist::memberlist)
examples(consul_service.cpp
    LINK memberlist::consul NEEDS "the component consul")
examples(consul_coroutine.cpp
    LINK memberlist::consul memberlist::asio NEEDS "the component consul, and Asio 1.22 or later (libasio-dev)")
examples(sharded_cache/serve.cpp sharded_cache/serve_async.cpp
    LINK memberlist::status memberlist::asio PkgConfig::httplib
    NEEDS "the component status, Asio and cpp-httplib (libcpp-httplib-dev)")
