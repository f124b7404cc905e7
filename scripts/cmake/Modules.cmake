# memberlist_module(NAME [SOURCES a.cpp ...] USES other-module ... LINKS third-party ...
# [NOT_SHIPPED])
#
# Builds a folder of src/ as the OBJECT library memberlist_NAME: SOURCES or, by default, every .cpp
# file in the folder and its subfolders. USES names the modules that it may include, which
# scripts/checks/layering checks; LINKS are private to the module. A shared library exports only
# what MEMBERLIST_API marks. A module that is NOT_SHIPPED is not part of the memberlist library.
function(memberlist_module name)
    cmake_parse_arguments(arg "NOT_SHIPPED" "" "SOURCES;USES;LINKS" ${ARGN})
    if(NOT arg_SOURCES)
        file(GLOB_RECURSE arg_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
    endif()
    add_library(memberlist_${name} OBJECT EXCLUDE_FROM_ALL ${arg_SOURCES})
    target_compile_definitions(memberlist_${name} PRIVATE $<$<PLATFORM_ID:Windows>:MEMBERLIST_EXPORTS>)
    set_target_properties(memberlist_${name} PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
    target_include_directories(memberlist_${name} PUBLIC ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src)
    target_link_libraries(memberlist_${name} PRIVATE memberlist_warnings ${arg_LINKS})
    foreach(used IN LISTS arg_USES)
        target_link_libraries(memberlist_${name} PRIVATE memberlist_${used})
    endforeach()
    if(arg_NOT_SHIPPED)
        return()
    endif()
    set_property(GLOBAL APPEND PROPERTY memberlist_modules memberlist_${name})
    foreach(link IN LISTS arg_LINKS)
        # Header-only libraries are needed only to compile the module.
        if(NOT link MATCHES "^memberlist_private_")
            set_property(GLOBAL APPEND PROPERTY memberlist_links ${link})
        endif()
    endforeach()
endfunction()
