// What holds for the frames of both transports. Input: what a dialer sent.
#pragma once

#include "fuzz_target.hpp"
#include "transports/framing.hpp"

namespace memberlist::fuzz {

// Any bytes, as a packet, come back from their frame.
inline void check_round_trip(transports::Framing framing, BytesView packet) {
    const auto bytes = transports::packet_frame(framing, SocketAddress{.ip = {}, .port = 1}, packet);
    FUZZ_CHECK(bytes && transports::framing_of(*bytes) == framing);
    const auto found = transports::read_frame(framing, *bytes, true, packet.size());
    FUZZ_CHECK(found);
    const transports::Frame frame = found->value_or(transports::Frame{});
    FUZZ_CHECK(!frame.is_stream && frame.size == bytes->size() && frame.from == "[::]:1");
    FUZZ_CHECK(are_equal(frame.packet, packet));
}

inline void check_frames(transports::Framing framing, BytesView input) {
    constexpr std::size_t packet_bytes_max = 1'000;
    check_round_trip(framing, input);
    transports::framing_of(input);
    while (true) {
        const auto found = transports::read_frame(framing, input, true, packet_bytes_max);
        // The first half decides nothing else than the whole does.
        const auto early =
            transports::read_frame(framing, input.first(input.size() / 2), false, packet_bytes_max);
        FUZZ_CHECK(early || !found);
        if (!found) return;
        const transports::Frame frame = found->value_or(transports::Frame{});
        FUZZ_CHECK(frame.size > 0 && frame.size <= input.size());
        FUZZ_CHECK(frame.packet.size() <= std::min(packet_bytes_max, frame.size));
        FUZZ_CHECK(early->value_or(frame).size == frame.size);
        if (frame.is_stream) return;
        input = input.subspan(frame.size);
    }
}

}  // namespace memberlist::fuzz
