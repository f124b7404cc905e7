# Shared by the tools: decoding to layer trees, printing trees as text and JSON, command lines and
# addresses.
if(WIN32)
    set(system_sources os/windows.cpp)
else()
    set(system_sources os/posix.cpp write_back.cpp)
endif()

# The part that memberlist-agent uses, too.
add_library(memberlist_tools_text STATIC
    alertmanager.cpp arguments.cpp endpoints.cpp iso_time.cpp json_input.cpp key_files.cpp line_queue.cpp
    man_page.cpp manual.cpp route_options.cpp
    standard_streams.cpp text_codec.cpp text_fields.cpp text_table.cpp udp_drops.cpp ${system_sources})
target_include_directories(memberlist_tools_text
    PUBLIC ${PROJECT_SOURCE_DIR}/tools ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(memberlist_tools_text
    PUBLIC memberlist memberlist_transports memberlist_headers::CLI11 nlohmann_json::nlohmann_json OpenSSL::Crypto
    PRIVATE Asio::Asio memberlist_warnings)

add_library(memberlist_tools_common STATIC
    arrival_printer.cpp command_line.cpp coordinate.cpp field_trace.cpp frame_tree.cpp layer.cpp
    message_kinds.cpp message_tree.cpp nonces.cpp packet_tree.cpp stream_extent.cpp tree_json.cpp tree_text.cpp)
target_include_directories(memberlist_tools_common PUBLIC ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(memberlist_tools_common
    PUBLIC memberlist_tools_text Asio::Asio PRIVATE memberlist_warnings)
