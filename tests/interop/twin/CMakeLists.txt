# Our side of interop/twin.
add_executable(twin-runner runner.cpp)
target_link_libraries(twin-runner PRIVATE memberlist::serf_testing memberlist_warnings)

# Of 20 runs, at least 17 must be worse than Go's to fail a comparison. Our runs repeat exactly.
interop_test(mixed "twin" ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${bin} --runs 20
    broadcast-local crash reused-address serf-event-while-joining serf-heal-far start-5-local
    own-seed-reboots serf-seed-reboots reused-seed serf-reused-seed)
interop_test(mixed "twin under load" ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${bin} --runs 20
    load-event-flow load-event-flows load-event-burst load-event-bursts load-queries load-broadcasts
    load-unrepeated-3 load-unrepeated-5)
with_recent_go(go_test ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local GOPROXY=off
    ${GO_EXECUTABLE} -C ${PROJECT_SOURCE_DIR}/interop test -trimpath -vet=off ./twin)
interop_test(mixed "the twin's measures and verdicts" ${go_test})
