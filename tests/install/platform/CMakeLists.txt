# For scripts/platforms: the library, programs that use it, and the unit tests without the rest of
# the developer mode.
cmake_minimum_required(VERSION 3.22)
project(platform LANGUAGES CXX)

add_subdirectory(../../.. memberlist)
get_directory_property(definitions DIRECTORY ../../.. COMPILE_DEFINITIONS)
add_compile_definitions(${definitions})
add_link_options(${PLATFORM_LINK_OPTIONS})
foreach(source examples/hello examples/coroutine tests/interop/programs/go_requests)
    cmake_path(GET source FILENAME program)
    add_executable(${program} ../../../${source}.cpp)
    target_link_libraries(${program} PRIVATE memberlist::asio)
endforeach()

find_package(OpenSSL REQUIRED)
find_path(Catch_INCLUDE_DIR catch2/catch.hpp)
file(CONFIGURE OUTPUT catch_main.cpp CONTENT "#define CATCH_CONFIG_MAIN\n#include <catch2/catch.hpp>\n")
add_library(catch STATIC EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/catch_main.cpp)
target_include_directories(catch SYSTEM PUBLIC ${Catch_INCLUDE_DIR})
target_compile_options(catch PUBLIC $<$<PLATFORM_ID:Windows>:-Wa,-mbig-obj>)

# These need POSIX themselves: they fork, lower limits or open sockets by hand.
set(posix_tests "/(log|result|system_entropy|datagram_batch|descriptor_limit|loopback_conformance|threads|snapshot|snapshot_writer)_test")
foreach(module base msgpack wire security frame core api cluster net serf)
    file(GLOB tests ../../unit/${module}/*_test.cpp)
    if(WIN32)
        list(FILTER tests EXCLUDE REGEX ${posix_tests})
    endif()
    add_executable(unit_${module} EXCLUDE_FROM_ALL ${tests})
    target_include_directories(unit_${module} PRIVATE ../../../src ../..)
    target_link_libraries(unit_${module} PRIVATE catch memberlist::asio OpenSSL::Crypto)
    set_target_properties(unit_${module} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 12)
endforeach()
# Windows' headers make macros of `near` and `far`.
set_source_files_properties(../../unit/cluster/packet_budget_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(TARGET memberlist::serf AND TARGET memberlist::status)
    add_executable(serf_events EXCLUDE_FROM_ALL ../../../examples/serf_events.cpp)
    target_link_libraries(serf_events PRIVATE memberlist::serf_shared)
    target_link_libraries(unit_cluster PRIVATE memberlist::testing memberlist::status memberlist_private_json)
    target_link_libraries(unit_serf PRIVATE memberlist::serf_testing memberlist::status memberlist_private_json)
    target_compile_definitions(unit_serf PRIVATE
        MEMBERLIST_SERF_RECORDED="${CMAKE_CURRENT_SOURCE_DIR}/../../unit/serf/recorded.json"
        MEMBERLIST_GO_METRICS="${CMAKE_CURRENT_SOURCE_DIR}/../../unit/serf/go_metrics.txt")
endif()
