# Benchmarks print their figures beside the documented limits and fail only if they malfunction
# (label bench). With --check they also fail beyond a limit (label slow). They load the machine, so
# no other test runs beside them.
#
# Only the target `benchmarks` builds them.
add_custom_target(benchmarks)

function(benchmark_program target)
    add_executable(${target} EXCLUDE_FROM_ALL ${ARGN})
    target_link_libraries(${target} PRIVATE memberlist_warnings)
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
    # The limits and the counts of instructions are for optimized code.
    target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O1>)
    add_dependencies(benchmarks ${target})
endfunction()

function(benchmark target subject)
    benchmark_program(${target} ${target}.cpp)
    target_link_libraries(${target} PRIVATE memberlist::asio)
    add_test(NAME "bench: ${subject}" COMMAND ${target})
    set_tests_properties("bench: ${subject}" PROPERTIES LABELS bench TIMEOUT 900 RUN_SERIAL TRUE)
    add_test(NAME "bench: ${subject}, within its limits" COMMAND ${target} --check)
    set_tests_properties("bench: ${subject}, within its limits" PROPERTIES LABELS slow TIMEOUT 300 RUN_SERIAL TRUE)
endfunction()
benchmark(member_lookup "looking up a member by name")
benchmark(members_under_churn "looking at 50,000 members under churn")
benchmark(node_under_churn "a node with 50,000 members under churn")
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize=")  # which replace malloc
    benchmark(serf_week "a Serf node's memory over a week")
    target_link_libraries(serf_week PRIVATE memberlist::serf_testing)
endif()

benchmark_program(executor_cost executor_cost.cpp)
target_link_libraries(executor_cost PRIVATE memberlist::asio)
add_test(NAME "bench: a node on its own thread and on an executor" COMMAND executor_cost)
set_tests_properties("bench: a node on its own thread and on an executor" PROPERTIES LABELS bench TIMEOUT 900 RUN_SERIAL TRUE)

# scripts/bench --live with few nodes, to see that it works.
benchmark_program(live_packets live/packets.cpp)
benchmark_program(live_requests live/requests.cpp)
target_link_libraries(live_requests PRIVATE memberlist)
benchmark_program(live_payloads live/payloads.cpp)
target_link_libraries(live_payloads PRIVATE memberlist::serf)
benchmark_program(live_lookups live/lookups.cpp)
target_link_libraries(live_lookups PRIVATE memberlist::consul)
benchmark_program(live_costs live/costs.cpp)
target_link_libraries(live_costs PRIVATE memberlist::serf memberlist::testing)
benchmark_program(live_tcp_echo live/tcp_echo.cpp)
target_link_libraries(live_tcp_echo PRIVATE memberlist OpenSSL::Crypto)
benchmark_program(live_tables live/tables.cpp)
target_link_libraries(live_tables PRIVATE memberlist)
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
    add_test(NAME "bench: running nodes can be measured"
        COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/live/measure.py --quick --bin ${CMAKE_BINARY_DIR}/bin)
    set_tests_properties("bench: running nodes can be measured" PROPERTIES
        LABELS bench TIMEOUT 180 RUN_SERIAL TRUE SKIP_RETURN_CODE 77 FAIL_REGULAR_EXPRESSION "stopped at")
endif()

# The C++ side of scripts/bench.
benchmark_program(plain_node plain_node.cpp)
target_link_libraries(plain_node PRIVATE memberlist)
find_package(benchmark QUIET)
if(benchmark_FOUND)
    file(GLOB speed_sources CONFIGURE_DEPENDS speed/*.cpp)
    benchmark_program(speed ${speed_sources})
    target_link_libraries(speed PRIVATE memberlist benchmark::benchmark)
    set_source_files_properties(speed/allocations.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()
