# Stored data opens, whole, in every later release (docs/compatibility.md). If one of these tests
# fails, change the product, and not the test or its file in files/. A new format gets a new file.
memberlist_test_program(stored_tests snapshot_test.cpp)
target_link_libraries(stored_tests PRIVATE memberlist::serf_testing)
target_compile_definitions(stored_tests PRIVATE MEMBERLIST_STORED_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}/files")
memberlist_test_cases(stored_tests stored unit)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
foreach(part version-1 version-1-tables version-1-guests version-2 version-3)
    memberlist_test(loopback "stored: the agent opens its files, ${part}" QUICK
        ${here}/agent_files.py ${CMAKE_BINARY_DIR}/bin ${part})
endforeach()

# Members of the last release work beside new ones only while these bytes keep their meaning.
memberlist_test(loopback "stored: the bytes of tables and connections are those of the manual" QUICK
    ${here}/peer.py ${CMAKE_BINARY_DIR}/bin)
