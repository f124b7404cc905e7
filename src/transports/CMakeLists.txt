# memberlist::transports: TCP and TLS in the place of UDP. Static only, and optional, because the
# library itself needs neither Snappy nor protozero.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(memberlist_transports STATIC ${on_demand} ${sources} $<TARGET_OBJECTS:memberlist_os> $<TARGET_OBJECTS:memberlist_files>)
add_library(memberlist::transports ALIAS memberlist_transports)
set_target_properties(memberlist_transports PROPERTIES EXPORT_NAME transports)
target_include_directories(memberlist_transports PRIVATE ${PROJECT_SOURCE_DIR}/src)
# It links only the public API, so that programs may link it to the shared library, too.
target_link_libraries(memberlist_transports
    PUBLIC $<BUILD_INTERFACE:memberlist> $<INSTALL_INTERFACE:memberlist::memberlist>
    PRIVATE OpenSSL::SSL OpenSSL::Crypto Snappy::snappy ${memberlist_os_libraries}
        $<BUILD_INTERFACE:memberlist_private_protozero> $<BUILD_INTERFACE:memberlist_private_asio> $<BUILD_INTERFACE:memberlist_warnings>)
target_compile_options(memberlist_transports PRIVATE ${coroutine_options})
