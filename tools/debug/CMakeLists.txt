# memberlist-debug-codec, -recv, -ping and -members, and their common library.
file(GLOB sources CONFIGURE_DEPENDS *.cpp ${PROJECT_SOURCE_DIR}/tools/dissect/*.cpp)
list(FILTER sources EXCLUDE REGEX "_main\\.cpp$")
add_library(memberlist_tools_debug STATIC ${sources})
target_link_libraries(memberlist_tools_debug PUBLIC memberlist_tools_base memberlist_libraries::Pcap memberlist_libraries::Zlib PRIVATE memberlist_warnings)
if(has_serf)
    target_link_libraries(memberlist_tools_debug PRIVATE memberlist_serf)
else()
    # Serf's decoders need none of the component's packages.
    foreach(decoder codec field_scan state_codec)
        target_sources(memberlist_tools_debug PRIVATE ${PROJECT_SOURCE_DIR}/src/serf/core/${decoder}.cpp)
    endforeach()
endif()

foreach(tool codec recv ping members)
    add_executable(memberlist-debug-${tool} ${tool}_main.cpp)
    target_link_libraries(memberlist-debug-${tool} PRIVATE memberlist_tools_debug memberlist_warnings)
endforeach()
