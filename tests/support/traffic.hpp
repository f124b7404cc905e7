// Builds IP packets, tunnels and the messages of kept connections, for the tests and the fuzzers'
// seeds of the debug tools. Packets go from host 1 to host 2 unless they go `back`.
#pragma once

#include "messaging/frames.hpp"
#include "messaging/topic_envelope.hpp"
#include "support/batch_frame.hpp"
#include "support/hex.hpp"
#include "tables/codec.hpp"
#include "wire/big_endian.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::traffic {

inline Bytes concat(std::initializer_list<BytesView> parts) {
    Bytes all;
    for (const BytesView part : parts) append(all, part);
    return all;
}

inline Bytes u16(std::size_t number) {
    Bytes out;
    wire::append_u16(static_cast<std::uint16_t>(number), out);
    return out;
}

struct Ip {
    std::uint8_t protocol = 17;
    bool is_v6 = false;
    bool back = false;
    std::size_t id = 0;
    std::size_t offset = 0;
    bool has_more = false;
};

inline Bytes ip(const Ip& head, BytesView payload) {
    Bytes from = from_hex(head.is_v6 ? "fd000000000000000000000000000001" : "0a000001");
    Bytes to = from;
    (head.back ? from : to).back() = 2;
    if (!head.is_v6) {
        return concat({u16(0x4500), u16(20 + payload.size()), u16(head.id),
                       u16(head.offset / 8 + (head.has_more ? 0x2000 : 0)), Bytes{64, head.protocol, 0, 0},
                       from, to, payload});
    }
    // With 16 bytes of options for each hop, and a fragment header.
    return concat({from_hex("60000000"), u16(24 + payload.size()), Bytes{0, 64}, from, to, Bytes{44, 1},
                   Bytes(14), Bytes{head.protocol, 0}, u16(head.offset + (head.has_more ? 1 : 0)), u16(0),
                   u16(head.id), payload});
}

inline std::vector<Bytes> fragments(Ip head, BytesView payload, std::size_t bytes_each) {
    std::vector<Bytes> all;
    for (; head.offset < payload.size(); head.offset += bytes_each) {
        const BytesView rest = payload.subspan(head.offset);
        head.has_more = rest.size() > bytes_each;
        all.push_back(ip(head, head.has_more ? rest.first(bytes_each) : rest));
    }
    return all;
}

inline Bytes udp(BytesView payload, std::size_t port = 7946) {
    return concat({u16(40'000), u16(port), u16(8 + payload.size()), u16(0), payload});
}

// With its IP header.
inline Bytes tcp_packet(bool back, std::size_t sequence, std::uint8_t flags, BytesView payload) {
    return ip({.protocol = 6, .back = back},
              concat({u16(back ? 7946 : 40'000), u16(back ? 40'000 : 7946), u16(sequence >> 16),
                      u16(sequence), Bytes(4), Bytes{0x50, flags}, Bytes(6), payload}));
}

inline Bytes vxlan(BytesView packet, std::size_t port = 4789) {
    return udp(concat({from_hex("08000000 00000100"), Bytes(12), u16(0x0800), packet}), port);
}

// The IPv4 packet in each kind of tunnel.
inline std::vector<Bytes> in_each_tunnel(BytesView packet) {
    const Bytes geneve_with_option = from_hex("02406558 00000100 01028001 00010002");
    return {ip({}, vxlan(packet)),
            ip({.is_v6 = true}, vxlan(packet, 8472)),
            ip({}, udp(concat({geneve_with_option, Bytes(12), u16(0x0800), packet}), 6081)),
            ip({}, udp(concat({from_hex("00000800 00000100"), packet}), 6081)),
            ip({.protocol = 4}, packet),
            ip({.protocol = 41}, ip({.protocol = 4, .is_v6 = true}, packet))};
}

inline Bytes in_packet(BytesView payload) { return concat({Bytes{8}, payload}); }

inline Bytes in_stream(BytesView payload) {
    Bytes out;
    wire::encode_user_stream(payload, out);
    return out;
}

inline Bytes on_topic(std::string_view topic, BytesView payload = {}, messaging::CallPart part = {}) {
    return messaging::encode_topic_envelope({topic, "a", {}, {}, payload, part});
}

inline Bytes batch_of(std::vector<messaging::Record> records) {
    return in_stream(messaging::encode_frame(messaging::Batch{{1, 2}, 77, std::move(records)}));
}

// A batch with the bytes of `envelope` from `begin` to `end`.
inline Bytes piece_of(BytesView envelope, std::size_t begin, std::size_t end, std::uint64_t number = 1) {
    return batch_of({{number, {}, envelope.subspan(begin, end - begin), {}, begin, envelope.size() - end}});
}

inline Bytes greeting_of_b() {
    return in_stream(messaging::encode_frame(messaging::Greeting{1, messaging::marked_boot_id(0), "b"}));
}

inline Bytes confirmation_of(const Bytes& verdicts) {
    return in_stream(messaging::encode_frame(messaging::Confirmation{{2, 3}, verdicts}));
}

// In the table "services", a has erased "old" and set "web" to "up".
inline Bytes table_news() {
    Bytes records;
    tables::append_record({2, "old", {}}, records);
    tables::append_record({3, "web", "up"}, records);
    Bytes news = tables::begin_message(tables::Message::news);
    tables::append_section({tables::Section::delta, "a", 7, 3, 1, 19, records}, news);
    return on_topic("$table/services", news);
}

}  // namespace memberlist::test::traffic
