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

# bounded_test(LABEL NAME COMMAND...): for a script that has bounds on time; registers it twice.
function(bounded_test label name)
    interop_test(${label} "${name}" ${ARGN})
    list(REMOVE_ITEM ARGN QUICK)
    interop_test(slow "${name}, within its bounds" ${ARGN})
endfunction()

# with_recent_go(VARIABLE COMMAND...): sets VARIABLE to the command, or to one that skips its test
# if Go is too old for interop/go.mod.
function(with_recent_go variable)
    if(has_recent_go)
        set(${variable} ${ARGN} PARENT_SCOPE)
    else()
        set(${variable} sh -c "echo SKIPPED: it needs Go 1.26 or later && exit 77" sh PARENT_SCOPE)
    endif()
endfunction()

foreach(folder clusters guarantees guide hostile old_peers programs serf)
    add_subdirectory(${folder})
endforeach()

# Our nodes as members of clusters of the newest Serf.
interop_test(mixed "serf" ${here}/serf/serf.py --bin ${bin} --old-serf=)
set_tests_properties("interop: serf" PROPERTIES COST 1000)
interop_test(mixed "serf with raised limits" QUICK ${here}/serf/raised_limits.py --bin ${bin})
interop_test(mixed "what Serf sends today is read and written as by Serf" ${here}/serf/recorded_today.sh ${bin})

if(tests_one_thread)
    add_subdirectory(twin)
endif()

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
