# Our side of interop/twin.
add_executable(twin-runner runner.cpp)
target_link_libraries(twin-runner PRIVATE memberlist::serf_testing memberlist_warnings)
