# Checks two promises: a program written against commit ebb2364, de70a766, 16715577 or 509b388a, or
# against a release from 0.4.0 on, works with every later release, and so do the files that they
# stored. Add to these tests, lists and files when a release adds something. If one of them fails,
# change the product, not the test.
# interop/go/released_test.go does the same for the Go package.
#
# The *_api.cpp files use every released name. They only have to compile and link.
memberlist_test_program(released_tests
    addresses_api.cpp asio_api.cpp node_api.cpp serf_api.cpp table_api.cpp transports_api.cpp value_api.cpp
    defaults_test.cpp ebb2364_test.cpp metrics_test.cpp numbers_test.cpp snapshot_test.cpp)
target_link_libraries(released_tests PRIVATE
    memberlist::consul memberlist::serf_testing memberlist::status memberlist::transports memberlist_public_asio)
target_compile_definitions(released_tests PRIVATE RELEASED_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}")
target_compile_options(released_tests PRIVATE -Wno-deprecated-declarations)

function(released_test label name)
    memberlist_test(${label} "released: ${name}" ${ARGN})
endfunction()

foreach(tag defaults ebb2364 metrics numbers snapshot)
    released_test(unit ${tag} released_tests ${fail_without_match} [${tag}])
endforeach()
released_test(loopback "references into Members, from several threads" released_tests ${fail_without_match} [threads])

# The flags include those of the simulator, which scripts/test builds only with --all.
released_test(loopback "programs, flags" ${CMAKE_CURRENT_SOURCE_DIR}/programs.py ${CMAKE_BINARY_DIR}/bin flags)
foreach(part agent serf tools stored notes tables guests binary wire)
    released_test(loopback "programs, ${part}" QUICK ${CMAKE_CURRENT_SOURCE_DIR}/programs.py ${CMAKE_BINARY_DIR}/bin ${part})
endforeach()

if(MEMBERLIST_INSTALL)
    released_test(unit "find_package accepts earlier versions" ${CMAKE_COMMAND}
        -DVERSION_FILE=${PROJECT_BINARY_DIR}/package/memberlist-config-version.cmake
        -P ${CMAKE_CURRENT_SOURCE_DIR}/package_versions.cmake)
endif()
