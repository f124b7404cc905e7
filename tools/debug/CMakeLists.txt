# memberlist-debug-codec, -recv, -ping and -members, and their common library.
# GCC 12 misreads a coroutine frame, which Asio allocates and frees with its own operators.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

# The part that memberlist-agent uses, too. It needs no libpcap.
add_library(memberlist_tools_exchange STATIC other_transport.cpp packet_socket.cpp stream_exchange.cpp)
target_link_libraries(memberlist_tools_exchange PUBLIC memberlist_tools_common PRIVATE memberlist_warnings)

if(NOT memberlist_builds_debug)
    return()
endif()
add_library(memberlist_tools_debug STATIC
    capture_frame.cpp capture_input.cpp capture_reader.cpp capture_writer.cpp codec_app.cpp decode_command.cpp encode_command.cpp encode_form.cpp
    encode_manual.cpp envelope.cpp framed_receiver.cpp hex_text.cpp member_list.cpp packet_pinger.cpp pcap_command.cpp pcapng_reader.cpp
    ping_report.cpp receiver.cpp ring_list.cpp round_trips.cpp selftest_command.cpp
    stream_assembly.cpp stream_pinger.cpp)
target_link_libraries(memberlist_tools_debug PUBLIC memberlist_tools_exchange Pcap::Pcap ZLIB::ZLIB PRIVATE memberlist_warnings)

foreach(tool codec recv ping members)
    add_executable(memberlist-debug-${tool} ${tool}_main.cpp)
    target_link_libraries(memberlist-debug-${tool} PRIVATE memberlist_tools_debug memberlist_warnings)
endforeach()
