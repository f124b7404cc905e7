# memberlist::status: a node's state as text. Static only, and optional, because the library itself
# needs neither of these packages.
find_package(nlohmann_json QUIET)
find_package(prometheus-cpp QUIET CONFIG)
if(NOT nlohmann_json_FOUND OR NOT prometheus-cpp_FOUND)
    message(STATUS "memberlist::status is left out: it needs nlohmann-json3-dev and prometheus-cpp-dev")
    return()
endif()
add_library(memberlist_status STATIC prometheus_text.cpp status_json.cpp)
add_library(memberlist::status ALIAS memberlist_status)
set_target_properties(memberlist_status PROPERTIES EXPORT_NAME status)
target_include_directories(memberlist_status PRIVATE ${PROJECT_SOURCE_DIR}/src)
# It links only the public API, so that programs may link it to the shared library, too.
target_link_libraries(memberlist_status
    PUBLIC $<BUILD_INTERFACE:memberlist> $<INSTALL_INTERFACE:memberlist::memberlist>
    PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> prometheus-cpp::core $<BUILD_INTERFACE:memberlist_warnings>)
