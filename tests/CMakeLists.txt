find_package(Catch2 CONFIG REQUIRED)
list(APPEND CMAKE_MODULE_PATH ${Catch2_DIR})
include(Catch)
# With these arguments, a name that matches no case is a failure instead of an empty pass.
set(fail_without_match --warn UnmatchedTestSpec)
if(Catch2_VERSION VERSION_LESS 3)
    set(fail_without_match --warn NoTests)
endif()
include(Tests)
include(support/Processes.cmake)

add_dependencies(quick memberlist_tool_manuals demo-member)
if(MEMBERLIST_INSTALL)
    add_dependencies(quick package_files)
endif()
foreach(program go_peer go_serf)
    if(TARGET ${program})
        add_dependencies(quick ${program})
    endif()
endforeach()

# Optimizing the tests' own code takes longer than running it.
add_compile_options($<$<CONFIG:Debug>:-O0>)

# Tests are longer than the product's files.
set(MEMBERLIST_JOINED_FILES 25)

# ThreadSanitizer is slow and finds nothing in a single thread. Its preset therefore leaves out the
# tests of the sans-IO protocol, and the differential test, whose second thread only feeds Go's
# side.
set(tests_one_thread TRUE)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
    set(tests_one_thread FALSE)
endif()

add_subdirectory(unit)
if(tests_one_thread)
    add_subdirectory(sim)
    add_subdirectory(costs)
    add_subdirectory(papers)
    add_subdirectory(fuzz)
endif()
add_subdirectory(scripts)
add_subdirectory(docs)
add_subdirectory(process)
add_subdirectory(stored)
add_subdirectory(bench)
add_subdirectory(install)
add_subdirectory(page)
add_subdirectory(agent)
add_subdirectory(tools)
add_subdirectory(consul)
add_subdirectory(hostile)
add_subdirectory(interop)
if(tests_one_thread)  # It looks for tests of all kinds.
    add_subdirectory(conformance)
endif()

if(tests_one_thread)
    # In larger batches, the names of their helpers clash.
    set_target_properties(unit_core sim_tests PROPERTIES MEMBERLIST_JOINED_FILES 12)
endif()
