cmake_minimum_required(VERSION 3.25)
# The version has one place, the header.
file(READ include/memberlist/version.hpp version_header)
set(version)
foreach(part MAJOR MINOR PATCH)
    string(REGEX MATCH "VERSION_${part} ([0-9]+)" _ "${version_header}")
    list(APPEND version ${CMAKE_MATCH_1})
endforeach()
list(JOIN version . version)
project(memberlist VERSION ${version} DESCRIPTION "SWIM + Lifeguard membership, wire-compatible with HashiCorp memberlist" LANGUAGES CXX)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/memberlist/version.hpp)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# The presets turn it on; who only wants the library needs nothing but what that is made of.
option(MEMBERLIST_DEVELOPER_MODE "Build tests and tools" OFF)
option(MEMBERLIST_WERROR "Treat warnings as errors" ${MEMBERLIST_DEVELOPER_MODE})
option(MEMBERLIST_INSTALL "Install the library, static and shared" ${PROJECT_IS_TOP_LEVEL})
option(BUILD_SHARED_LIBS "memberlist::memberlist is the shared library" OFF)

# A whole build is several times as fast when source files are compiled together, but then a change
# to one of them compiles them all again: turn this off if you change the same few files all day.
# Files whose anonymous namespaces clash need the property SKIP_UNITY_BUILD_INCLUSION.
option(MEMBERLIST_JOIN_SOURCES "Compile several source files at a time" ON)
if(MEMBERLIST_JOIN_SOURCES)
    # GCC takes the anonymous namespace of a joined file for that of a header.
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
endif()

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/scripts/cmake)
include(Warnings)
include(Modules)
include(GNUInstallDirs)
find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto)
find_package(Threads REQUIRED)
find_package(Asio MODULE REQUIRED)
find_package(Msgpack MODULE REQUIRED)
find_package(Lz4 MODULE REQUIRED)

add_subdirectory(src)
if(MEMBERLIST_INSTALL)
    include(Install)
endif()
if(MEMBERLIST_DEVELOPER_MODE)
    add_subdirectory(tools)
    enable_testing()
    add_subdirectory(tests)
    if(MEMBERLIST_INSTALL)
        include(Debian)
    endif()
endif()
if(MEMBERLIST_JOIN_SOURCES)
    include(JoinSources)
    memberlist_join_sources(${CMAKE_CURRENT_SOURCE_DIR})
endif()
