# memberlist::consul: services in Consul's catalog. Static only, and optional.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(memberlist_consul STATIC ${on_demand} ${sources})
add_library(memberlist::consul ALIAS memberlist_consul)
set_target_properties(memberlist_consul PROPERTIES EXPORT_NAME consul)
target_include_directories(memberlist_consul PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(memberlist_consul
    PUBLIC memberlist_serf memberlist_transports
    PRIVATE OpenSSL::SSL memberlist_libraries::Zlib $<BUILD_INTERFACE:memberlist_private_boost> $<BUILD_INTERFACE:memberlist_private_json>
        $<BUILD_INTERFACE:memberlist_private_asio> $<BUILD_INTERFACE:memberlist_warnings>)
target_compile_options(memberlist_consul PRIVATE ${coroutine_options})
# Boost's Asio is kept apart from standalone Asio.
set_source_files_properties(http_text.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
