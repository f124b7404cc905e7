# The life of the process: programs that exit or fork, each as a child of its test.
add_executable(exit_host exit_host.cpp)
target_include_directories(exit_host PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(exit_host PRIVATE memberlist::consul OpenSSL::SSL memberlist_warnings)

function(exit_test kind name)
    memberlist_test(loopback "process: ${name}" ${CMAKE_CURRENT_SOURCE_DIR}/exit.py $<TARGET_FILE:exit_host> ${kind})
endfunction()

exit_test(key "a node with a key works and leaves while the process exits")
exit_test(serf "Serf with a key works and leaves while the process exits")
exit_test(md5 "a guest of dskit works and leaves while the process exits")
exit_test(tls "lasting TLS connections fail closed once OpenSSL has cleaned up")
exit_test(dskit-tls "TLS connections for single packets fail closed once OpenSSL has cleaned up")
exit_test(http "a client of Consul works and leaves while the process exits")
exit_test(https "a client of Consul leaves although its HTTPS has ended with the exit")

# ThreadSanitizer ends the child of a fork if it starts a thread. The tests of descriptors make
# Linux's system calls.
if(CMAKE_SYSTEM_NAME STREQUAL Linux AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
    memberlist_test_program(process_tests fork_test.cpp descriptors_test.cpp)
    target_link_libraries(process_tests PRIVATE memberlist::consul memberlist_public_asio)
    memberlist_test_cases(process_tests process loopback)
endif()
