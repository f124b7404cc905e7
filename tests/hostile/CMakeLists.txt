# Attacks by non-members and members on one of three nodes, and what they may cost.
set(hostile ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hostile.py --bin ${bin})

# With sanitizers the limits on memory, CPU time and silence are higher, the address space is not
# limited, and ASan keeps less freed memory than by default.
if(sanitized)
    list(APPEND hostile --memory-factor 8 --cpu-factor 8 --address-space 0)
endif()
function(hostile_test label name)
    memberlist_test(${label} "hostile: ${name}" ${hostile} ${ARGN})
    set_tests_properties("hostile: ${name}" PROPERTIES ENVIRONMENT "ASAN_OPTIONS=quarantine_size_mb=16")
endfunction()

set(groups lengths bombs streams floods members keys bounds places topics replays outsiders serf)
# These wait for the agent's own timeouts.
set(waiting_groups seeds names ghosts)
# Their input is valid but costly, and what it costs says little under a sanitizer.
set(costly_groups merges lz4 crowds payloads ciphertexts text logs versions descriptors)

# --counts checks all but the bounds on memory, CPU time and silence.
foreach(group IN LISTS groups costly_groups)
    hostile_test(loopback "${group}, by counts" --group ${group} --counts)
endforeach()
foreach(group IN LISTS waiting_groups)
    hostile_test(live "${group}, by counts" --group ${group} --counts)
endforeach()

foreach(group IN LISTS groups waiting_groups)
    hostile_test(slow "${group}" --group ${group})
endforeach()
if(sanitized)
    return()
endif()
foreach(group IN LISTS costly_groups ITEMS healing)
    hostile_test(slow "${group}" --group ${group})
endforeach()
# It waits most of the time, so other tests run beside it.
set_tests_properties("hostile: healing" PROPERTIES PROCESSORS 1 COST 1000)
# These keep the processors busy and measure how long the node is silent.
foreach(group merges lz4 crowds payloads ciphertexts)
    set_tests_properties("hostile: ${group}" PROPERTIES RUN_SERIAL TRUE)
endforeach()
# Each of the checks can fail.
foreach(check peak kept descriptors cpu silence log output drops place)
    hostile_test(slow "an impossible limit on ${check} fails" --group lengths --impossible ${check})
endforeach()
