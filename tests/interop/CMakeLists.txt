# Tests that need another implementation: Go's memberlist, Serf, or a program that embeds them.
set(here ${CMAKE_CURRENT_SOURCE_DIR})

foreach(folder clusters guarantees old_peers programs serf)
    add_subdirectory(${folder})
endforeach()

if(tests_one_thread)
    add_subdirectory(twin)
endif()

# Random cases through this library and through memberlist. With sanitizers, 20,000 take ten
# minutes.
if(tests_one_thread)
    add_subdirectory(differential)
    interop_test(mixed "differential 4000" ${here}/differential/run.sh ${bin} --cases 4000)
    if(NOT sanitized)
        interop_test(mixed "differential 20000" ${here}/differential/run.sh ${bin} --cases 20000)
        memberlist_only_in_full("interop: differential 20000")
    endif()
endif()
