# Our copies of header-only libraries have names of their own. Otherwise the linker would replace
# some of their functions with those of the user's program, which may have another version or other
# settings. tests/install/private_symbols.py checks the installed libraries.
#
# Each library has one target, memberlist_private_NAME. Link it wherever the library's types come
# from our internal headers, and never so that it reaches a user's target.

# memberlist_private_library(NAME HEADERS SUFFIX IDENTIFIER...): defines memberlist_private_NAME,
# which is the target HEADERS with each IDENTIFIER renamed to memberlist_IDENTIFIERSUFFIX.
function(memberlist_private_library name headers suffix)
    add_library(memberlist_private_${name} INTERFACE)
    target_link_libraries(memberlist_private_${name} INTERFACE ${headers})
    foreach(identifier IN LISTS ARGN)
        target_compile_definitions(memberlist_private_${name} INTERFACE ${identifier}=memberlist_${identifier}${suffix})
    endforeach()
endfunction()

# What some version of Asio declares outside its namespace, after asio_ or boost_asio_. The first
# two are C functions.
set(asio_globals
    detail_posix_thread_function signal_handler
    handler_alloc_helpers handler_cont_helpers handler_invoke_helpers
    prefer_fn query_fn require_fn require_concept_fn
    execution_bulk_execute_fn execution_connect_fn execution_execute_fn execution_schedule_fn
    execution_set_done_fn execution_set_error_fn execution_set_value_fn execution_start_fn execution_submit_fn)

# Asio's symbols stay visible: that is how the static transports share the shared library's copy.
# The version keeps apart two plugins that were built with different ones.
list(TRANSFORM asio_globals PREPEND asio_ OUTPUT_VARIABLE identifiers)
memberlist_private_library(asio memberlist_headers::Asio _${asio_number} asio ${identifiers})
memberlist_asio_settings(memberlist_private_asio)
target_compile_definitions(memberlist_private_asio INTERFACE ASIO_NO_DEPRECATED)
# Except on Linux for x86, older versions keep the state of threads under a key that a global
# creates and deletes. But nodes may run before main() and after it.
if(UNIX AND NOT (CMAKE_SYSTEM_NAME STREQUAL Linux AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|i.86)$"))
    target_compile_definitions(memberlist_private_asio INTERFACE ASIO_HAS_THREAD_KEYWORD_EXTENSION=1)
endif()

# Renaming `msgpack` would rename memberlist::msgpack, too. But all of msgpack-cxx lies in the inner
# namespaces v1 to v3, of which the last is inline.
memberlist_private_library(msgpack memberlist_headers::Msgpack "" v1 v2 v3)
target_compile_definitions(memberlist_private_msgpack INTERFACE
    MSGPACK_NO_BOOST "MSGPACK_DETAIL_PP_ENABLE_NS_memberlist_v3=()")

if(has_Json)
    memberlist_private_library(json nlohmann_json::nlohmann_json "" nlohmann)
endif()

if(has_Protozero)
    memberlist_private_library(protozero memberlist_headers::Protozero "" protozero)
endif()

if(has_Beast)
    memberlist_read_version(boost_number boost_version ${has_Beast}/boost/version.hpp BOOST_VERSION)
    list(TRANSFORM asio_globals PREPEND boost_asio_ OUTPUT_VARIABLE identifiers)
    memberlist_private_library(boost memberlist_headers::Beast _${boost_number} boost ${identifiers}
        mpl_ boost_move_adl_swap boost_move_member_swap boost_optional_detail boost_swap_impl)

    # Where Boost includes a header through a macro, the preprocessor renames `boost` in the path.
    # These headers lead back, because a link to the folder would need privileges on Windows.
    set(folder ${PROJECT_BINARY_DIR}/private_boost)
    file(GLOB_RECURSE headers RELATIVE ${has_Beast}/boost
        ${has_Beast}/boost/config/user.hpp ${has_Beast}/boost/utility/detail/*.hpp
        ${has_Beast}/boost/preprocessor/iteration/*.hpp ${has_Beast}/boost/preprocessor/slot/*.hpp)
    foreach(header IN LISTS headers)
        file(CONFIGURE OUTPUT ${folder}/memberlist_boost_${boost_number}/${header} CONTENT "#include <boost/${header}>\n")
    endforeach()
    target_include_directories(memberlist_private_boost SYSTEM INTERFACE ${folder})
endif()
