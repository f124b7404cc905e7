# memberlist-agent: one cluster member as a program. The library is for its tests.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
add_library(memberlist_tools_agent STATIC ${sources})
target_include_directories(memberlist_tools_agent PUBLIC ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(memberlist_tools_agent
    PUBLIC memberlist_tools_base memberlist_consul memberlist_private_json
    PRIVATE memberlist_tools_doctor memberlist_warnings memberlist_status
        memberlist_private_asio memberlist_headers::Beast memberlist_headers::Toml memberlist_libraries::Re2)

# The only file with Boost's Asio, which is slow to compile and is kept apart from standalone Asio.
set_source_files_properties(http/web_server.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# In joined files, clang takes another file's private names for shadowed ones.
if(MEMBERLIST_JOIN_SOURCES AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
    target_compile_options(memberlist_tools_agent PRIVATE -Wno-error=shadow)
endif()

# The status page. Its files are part of the program, so that it needs none at run time.
file(GLOB page CONFIGURE_DEPENDS page/*.html page/*.css page/*.js page/*.svg)
set(page_content ${CMAKE_CURRENT_BINARY_DIR}/page_content.inc)
add_custom_command(OUTPUT ${page_content}
    COMMAND ${CMAKE_COMMAND} -D OUTPUT=${page_content} -P ${CMAKE_CURRENT_SOURCE_DIR}/page/embed.cmake
    DEPENDS ${page} page/embed.cmake COMMENT "Embedding the status page" VERBATIM)
add_custom_target(memberlist_agent_page DEPENDS ${page_content})  # for scripts/lint
target_sources(memberlist_tools_agent PRIVATE ${page_content})
add_dependencies(memberlist_tools_agent memberlist_agent_page)
target_include_directories(memberlist_tools_agent PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

# This code waits for people and sockets; its large headers take a third less time to compile. What
# hardly ever runs is put aside, so that it takes no memory.
target_compile_options(memberlist_tools_agent PRIVATE
    $<$<CONFIG:Release>:-O1>
    "$<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-freorder-functions;-freorder-blocks-and-partition>")

# memberlist is named first, so that what every agent uses lies together.
add_executable(memberlist-agent main.cpp)
target_link_libraries(memberlist-agent PRIVATE memberlist memberlist_tools_agent memberlist_warnings)
if(NOT CMAKE_SYSTEM_NAME STREQUAL Linux)
    return()
endif()
target_link_options(memberlist-agent PRIVATE -Wl,--as-needed)
if(NOT memberlist_has_glibc)
    # musl gives each thread 128 KiB unless the program says otherwise. See bound_stacks().
    target_link_options(memberlist-agent PRIVATE -Wl,-z,stack-size=1048576)
    return()
endif()
include(CheckLinkerFlag)
check_linker_flag(CXX -Wl,-z,pack-relative-relocs memberlist_has_packed_relocations)
if(memberlist_has_packed_relocations)
    target_link_options(memberlist-agent PRIVATE $<$<CONFIG:Release>:-Wl,-z,pack-relative-relocs>)
endif()
