# What `memberlist-agent doctor` does: observer.* asks the cluster, diagnosis.* reads the answers.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(memberlist_tools_doctor STATIC ${sources})
target_link_libraries(memberlist_tools_doctor PUBLIC memberlist_tools_base PRIVATE memberlist_warnings)
