# Checks tests/CONFORMANCE.md, which maps our tests to memberlist's.

# The sources of memberlist and Serf, in the versions that interop/ uses, if Go has them.
foreach(module memberlist serf)
    set(${module}_source "")
    if(has_recent_go)
        execute_process(
            COMMAND ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local GOPROXY=off
                ${GO_EXECUTABLE} list -m -f {{.Dir}} github.com/hashicorp/${module}
            WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/interop OUTPUT_VARIABLE ${module}_source
            OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    endif()
endforeach()
set(upstream_arguments "")
if(memberlist_source)
    set(upstream_arguments --upstream ${memberlist_source})
endif()

# It runs tests with nodes on real sockets.
memberlist_test(loopback "conformance: every test of memberlist has a counterpart that runs, or a reason"
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check.py --table ${PROJECT_SOURCE_DIR}/tests/CONFORMANCE.md
    --build ${CMAKE_BINARY_DIR} ${upstream_arguments})
set(name "conformance: the list of Go's metrics is complete")
if(memberlist_source AND serf_source)
    memberlist_test(unit "${name}" ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/metrics.py
        --list ${PROJECT_SOURCE_DIR}/tests/unit/serf/go_metrics.txt ${memberlist_source} ${serf_source})
else()
    memberlist_test(unit "${name}" sh -c "echo SKIPPED: it needs Go 1.26 or later and its modules && exit 77")
endif()
memberlist_test(unit "conformance: the check finds each kind of fault"
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/self_test.py)
