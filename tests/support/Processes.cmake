# Registers tests that start real processes. Their names begin with "interop: ", in any folder.
set(bin ${CMAKE_BINARY_DIR}/bin)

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
