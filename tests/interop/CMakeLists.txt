# Tests with real processes on loopback: memberlist-agent alone, in clusters of its own, and with
# Go's memberlist.
set(bin ${CMAKE_BINARY_DIR}/bin)
set(here ${CMAKE_CURRENT_SOURCE_DIR})

# interop_test(LABEL NAME COMMAND...): these mostly wait, so they start before all others. Outside
# the default run, the scripts check their bounds on time, too.
function(interop_test label name)
    memberlist_test(${label} "interop: ${name}" ${ARGN})
    set_tests_properties("interop: ${name}" PROPERTIES COST 100)
    if(label MATCHES "^(live|slow)$")
        set_tests_properties("interop: ${name}" PROPERTIES ENVIRONMENT MEMBERLIST_TEST_BOUNDS=1)
    endif()
endfunction()

foreach(folder clusters guide hostile old_peers programs)
    add_subdirectory(${folder})
endforeach()

# Our nodes as members of Serf clusters, with the newest Serf, and Debian's where it is installed.
interop_test(mixed "serf" ${here}/serf/serf.py --bin ${bin})
interop_test(mixed "what Serf sends today is read and written as by Serf" ${here}/serf/recorded_today.sh ${bin})

# Messages on topics between Go and C++ nodes.
interop_test(mixed "topics" ${here}/topics.sh ${bin})

# Random cases through this library and through memberlist. With sanitizers, 20,000 take ten
# minutes.
if(tests_one_thread)
    add_subdirectory(differential)
    set(cases 20000)
    if(sanitized)
        set(cases 4000)
    endif()
    interop_test(mixed "differential ${cases}" ${here}/differential/run.sh ${bin} --cases ${cases})
endif()
interop_test(mixed "recorder reproduces the golden vectors"
    ${here}/recorder_reproduces.sh ${bin} ${PROJECT_SOURCE_DIR}/tests/golden)

# The scripts themselves.
interop_test(mixed "a sanitizer's report fails a scenario" ${here}/sanitizer_report_fails.sh ${bin})
interop_test(unit "an interrupted build stops" ${here}/interrupted_build.sh)
interop_test(unit "every script ends with a verdict" ${here}/script_verdicts.sh)
interop_test(unit "tests that lack a program are skipped" ${here}/skipped_tests.sh)
