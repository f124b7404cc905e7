# memberlist::transports: TCP and TLS in the place of UDP. Static only, and optional, because the
# library itself needs neither Snappy nor protozero.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(memberlist_transports STATIC ${on_demand} ${sources} $<TARGET_OBJECTS:memberlist_os>)
add_library(memberlist::transports ALIAS memberlist_transports)
set_target_properties(memberlist_transports PROPERTIES EXPORT_NAME transports)
target_include_directories(memberlist_transports PRIVATE ${PROJECT_SOURCE_DIR}/src)
# It links only the public API, so that programs may link it to the shared library, too.
target_link_libraries(memberlist_transports
    PUBLIC $<BUILD_INTERFACE:memberlist> $<INSTALL_INTERFACE:memberlist::memberlist>
    PRIVATE OpenSSL::SSL OpenSSL::Crypto Snappy::snappy ${memberlist_os_libraries}
        $<BUILD_INTERFACE:memberlist_headers::Protozero> $<BUILD_INTERFACE:Asio::Asio> $<BUILD_INTERFACE:memberlist_warnings>)
# GCC 12 misreads a coroutine frame, which Asio allocates and frees with its own operators.
target_compile_options(memberlist_transports PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
# Asio 1.22 does not see that clang has coroutines.
target_compile_definitions(memberlist_transports PRIVATE
    "$<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_CO_AWAIT=1;ASIO_HAS_STD_COROUTINE=1>")
# clang 14 cannot compile coroutines with this check of UBSan.
target_compile_options(memberlist_transports PRIVATE $<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=function>)
