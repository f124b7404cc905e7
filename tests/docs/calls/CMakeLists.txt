# The tables from Go's calls to ours. scripts/checks/calls checks that these tests use each call.
memberlist_test_program(calls_test memberlist_test.cpp serf_test.cpp)
target_link_libraries(calls_test PRIVATE memberlist::serf_testing)
memberlist_test_cases(calls_test "Go's calls" unit)
