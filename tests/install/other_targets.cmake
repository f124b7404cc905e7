# For consumer.sh: an example for each target but memberlist::memberlist. EXAMPLES is their folder.
set(examples hello hello virtual_network coroutine status dskit_guest serf_events serf_tags serf_network consul_service)
set(targets static shared testing asio status transports serf serf_shared serf_testing consul)
add_custom_target(others)
foreach(example target IN ZIP_LISTS examples targets)
    add_executable(with_${target} EXCLUDE_FROM_ALL ${EXAMPLES}/${example}.cpp)
    target_link_libraries(with_${target} PRIVATE memberlist::${target})
    add_dependencies(others with_${target})
endforeach()
