# Topics, requests and LZ4 beside go-peer, and the recorder of the golden vectors.
set(here ${CMAKE_CURRENT_SOURCE_DIR})

# Only nodes of this library understand LZ4. A node that uses it must not harm Go nodes.
interop_test(live "lz4 beside Go" ${here}/lz4_beside_go.sh ${bin})

# Messages on topics between Go and C++ nodes.
bounded_test(mixed "topics" QUICK ${here}/topics.sh ${bin})

bounded_test(mixed "recorder reproduces the golden vectors"
    ${here}/recorder_reproduces.sh ${bin} ${PROJECT_SOURCE_DIR}/tests/golden)

add_executable(go_requests go_requests.cpp)
target_link_libraries(go_requests PRIVATE memberlist memberlist_warnings)
interop_test(mixed "requests" QUICK ${here}/requests.sh ${bin}/go-peer ${bin}/go_requests)
