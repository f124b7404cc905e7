# memberlist::status: a node's state as text. Static only, and optional, because the library itself
# needs neither JSON nor prometheus-cpp.
add_library(memberlist_status STATIC ${on_demand} prometheus_text.cpp status_json.cpp)
add_library(memberlist::status ALIAS memberlist_status)
set_target_properties(memberlist_status PROPERTIES EXPORT_NAME status)
target_include_directories(memberlist_status PRIVATE ${PROJECT_SOURCE_DIR}/src)
# It links only the public API, so that programs may link it to the shared library, too.
target_link_libraries(memberlist_status
    PUBLIC $<BUILD_INTERFACE:memberlist> $<INSTALL_INTERFACE:memberlist::memberlist>
    PRIVATE $<BUILD_INTERFACE:memberlist_private_json> prometheus-cpp::core $<BUILD_INTERFACE:memberlist_warnings>)
