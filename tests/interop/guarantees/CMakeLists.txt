# The guarantees of the guide, for each pairing of C++ and Go.
add_executable(guarantee_member member.cpp)
target_link_libraries(guarantee_member PRIVATE memberlist memberlist_warnings)
with_recent_go(run ${CMAKE_CURRENT_SOURCE_DIR}/run.py ${bin} --go ${GO_EXECUTABLE})
interop_test(mixed "guarantees in C++ and Go" ${run})
interop_test(live "guarantees in C++ and Go, with failures and large messages" ${run} --live)
