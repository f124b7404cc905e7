# cmake -DVERSION_FILE=memberlist-config-version.cmake -P package_versions.cmake
#
# Asks the package's version file what find_package(memberlist VERSION) would ask it.
cmake_minimum_required(VERSION 3.22)

function(expect version wanted)
    set(PACKAGE_FIND_VERSION ${version})
    string(REGEX MATCH "^([0-9]+)\\.([0-9]+)" _ ${version})
    set(PACKAGE_FIND_VERSION_MAJOR ${CMAKE_MATCH_1})
    set(PACKAGE_FIND_VERSION_MINOR ${CMAKE_MATCH_2})
    include(${VERSION_FILE})
    if(NOT PACKAGE_VERSION_COMPATIBLE STREQUAL wanted)
        message(SEND_ERROR "${PACKAGE_VERSION} for a program that asks for ${version}: ${PACKAGE_VERSION_COMPATIBLE}")
    endif()
endfunction()

expect(0.1 TRUE)
expect(0.1.0 TRUE)
expect(0.2 TRUE)
expect(0.3 TRUE)
expect(0.3.0 TRUE)
expect(0.4 TRUE)
expect(0.4.0 TRUE)
expect(0.5 TRUE)
expect(0.5.0 TRUE)
expect(0.6 TRUE)
expect(0.6.0 TRUE)

include(${VERSION_FILE})
string(REGEX MATCH "^([0-9]+)\\.([0-9]+)" _ ${PACKAGE_VERSION})
math(EXPR next_major "${CMAKE_MATCH_1} + 1")
math(EXPR next_minor "${CMAKE_MATCH_2} + 1")
expect(${CMAKE_MATCH_1}.${next_minor} FALSE)
expect(${next_major}.0 FALSE)
