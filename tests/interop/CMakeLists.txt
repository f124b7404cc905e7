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
    set(cases 20000)
    if(sanitized)
        set(cases 4000)
    endif()
    interop_test(mixed "differential ${cases}" ${here}/differential/run.sh ${bin} --cases ${cases})
endif()
