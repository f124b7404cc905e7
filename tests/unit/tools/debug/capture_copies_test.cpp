// A capture of several interfaces records a packet several times.
#include <pcap.h>

#include "debug/capture_traffic.hpp"
#include "debug/ip_headers.hpp"
#include "support/catch.hpp"
#include "support/traffic.hpp"

namespace memberlist::tools::capture_copies_test {
namespace {

using namespace std::chrono_literals;
using namespace test::traffic;
using Messages = std::vector<Bytes>;

const Bytes hello = in_packet(Bytes(100, 'h'));
const Bytes datagram = ip({.id = 1}, udp(hello));

enum Direction : std::uint8_t { to_us = 0, to_others = 3, outgoing = 4 };

// As `tcpdump -i any` writes it with the link type LINUX_SLL2.
struct Capture {
    void add(std::size_t index, BytesView packet, Direction direction = to_us, std::size_t type = 0x0800) {
        Bytes frame =
            concat({u16(type), Bytes(4), u16(index), u16(1), Bytes{direction, 6}, Bytes(8), packet});
        frame.resize(std::min(frame.size(), snap_length));
        traffic.add({DLT_LINUX_SLL2, now, frame});
    }
    Messages finish() {
        traffic.finish();
        return messages;
    }

    WallTime now{1'000h};
    std::size_t snap_length = 65'535;
    Messages messages;
    CaptureTraffic traffic{7946, [this](const Arrival& arrival) { messages.push_back(arrival.bytes); }};
};

TEST_CASE_METHOD(Capture, "a packet arrives once, however many interfaces it passes", "[tools][copies]") {
    Bytes forwarded = datagram;
    --forwarded[8];        // the TTL
    forwarded[26] = 0xab;  // UDP's checksum, which may be filled in on the way
    add(1, datagram, to_others);
    add(2, datagram);
    add(2, forwarded, outgoing);
    add(3, ip({}, vxlan(forwarded)), outgoing);
    for (std::size_t index = 4; index < 40; ++index) add(index, forwarded, outgoing);
    CHECK(finish() == Messages{hello});
    CHECK_FALSE(traffic.may_include_copies());
}

TEST_CASE_METHOD(Capture, "a packet arrives as often as one interface has seen it", "[tools][copies]") {
    const std::string order = GENERATE("aaa", "ababab", "aaabbb", "abbaab", "abbb", "abcabcabc");
    for (const char index : order) add(static_cast<std::size_t>(index), datagram);
    CHECK(finish().size() == 3);
}

TEST_CASE_METHOD(Capture, "another packet on another interface is no copy", "[tools][copies]") {
    Bytes other = datagram;
    SECTION("its ID differs") { ++other[5]; }
    SECTION("its source differs") { ++other[12]; }
    SECTION("its destination differs") { ++other[19]; }
    SECTION("its port differs") { ++other[21]; }
    SECTION("its last byte differs") { ++other.back(); }
    SECTION("it is shorter") { other = ip({.id = 1}, udp(BytesView(hello).first(10))); }
    add(1, datagram);
    add(2, other);
    CHECK(finish().size() == 2);
}

TEST_CASE_METHOD(Capture, "a copy lies within a second of its original, on either side", "[tools][copies]") {
    const auto delay = GENERATE(999ms, -999ms, 1'000ms, -1'000ms);
    add(1, datagram);
    now += delay;
    add(2, datagram);
    CHECK(finish().size() == (abs(delay) < 1s ? 1 : 2));
}

TEST_CASE_METHOD(Capture, "a connection that two interfaces record in turn arrives once", "[tools][copies]") {
    const Bytes message = in_stream(hello);
    for (const std::size_t index : {1U, 2U}) {
        // Offloading gives each interface segments of another size.
        const std::size_t cut = 10 * index;
        add(index, tcp_packet(false, 0, tcp_syn, {}));
        add(index, tcp_packet(false, 1, tcp_ack, BytesView(message).first(cut)));
        add(index, tcp_packet(false, 1 + cut, tcp_fin, BytesView(message).subspan(cut)));
    }
    CHECK(finish() == Messages{message});
}

TEST_CASE_METHOD(Capture, "equal segments of a stream on different interfaces are no copies",
                 "[tools][copies]") {
    const Bytes message = in_stream(Bytes(30));
    add(1, tcp_packet(false, 0, tcp_syn, {}));
    for (std::size_t at = 0; at < message.size(); ++at)
        add(at, tcp_packet(false, 1 + at, tcp_ack, BytesView(message).subspan(at, 1)));
    CHECK(finish() == Messages{message});
}

TEST_CASE_METHOD(Capture, "a packet arrives once, whole or in whichever fragments", "[tools][copies]") {
    const bool is_v6 = GENERATE(false, true);
    const Ip head{.is_v6 = is_v6, .id = 7};
    const auto halves = fragments(head, udp(hello), 64);
    add(1, halves[0]);
    add(2, halves[1]);
    add(1, halves[1]);
    add(2, halves[0]);
    add(3, ip({.is_v6 = is_v6, .id = is_v6 ? 0U : 7U}, udp(hello)));
    for (const Bytes& part : fragments(head, udp(hello), 16)) add(4, part);
    CHECK(finish() == Messages{hello});
    CHECK(traffic.skipped().is_empty());
}

TEST_CASE_METHOD(Capture, "of the copies that a snap length has cut, the longest arrives",
                 "[tools][copies]") {
    snap_length = GENERATE(128U, 160U);
    const Bytes tunneled = ip({}, vxlan(datagram));
    const bool enters_tunnel = GENERATE(false, true);
    add(1, enters_tunnel ? datagram : tunneled);
    add(2, enters_tunnel ? tunneled : datagram);
    add(3, datagram);
    constexpr std::size_t headers = 20 + 20 + 8;
    CHECK(finish() ==
          Messages{to_bytes(BytesView(hello).first(std::min(hello.size(), snap_length - headers)))});
}

TEST_CASE_METHOD(Capture, "packets that are cut inside a tunnel keep their order", "[tools][copies]") {
    snap_length = 100;
    const auto in_tunnel = [](std::uint8_t byte) { return ip({}, vxlan(ip({}, udp(Bytes(9, byte))))); };
    add(1, in_tunnel(1));
    add(1, in_tunnel(2));
    add(2, ip({}, udp(Bytes(9, 1))));
    add(1, in_tunnel(3));
    CHECK(finish() == Messages{Bytes(2, 1), Bytes(2, 2), Bytes(9, 1), Bytes(2, 3)});
}

TEST_CASE_METHOD(Capture, "a longer copy does not replace the same gossip to another member",
                 "[tools][copies]") {
    snap_length = 128;
    Bytes to_another = datagram;
    ++to_another[19];
    add(1, ip({}, vxlan(datagram)));
    add(1, ip({}, vxlan(to_another)));
    add(2, datagram);
    CHECK(finish().size() == 3);
}

TEST_CASE_METHOD(Capture, "skipped packets are counted once, too", "[tools][copies]") {
    for (const std::size_t index : {1U, 2U}) {
        add(index, ip({}, udp(hello, 53)));
        add(index, ip({.protocol = 1}, hello));
        add(index, Bytes(28, 1), to_us, 0x0806);
    }
    CHECK_THAT(traffic.skipped().to_text(), Catch::Contains(": 1 icmp, 1 non-ip, 1 udp port 53;"));
}

TEST_CASE_METHOD(Capture, "only the latest packets are remembered, and other traffic displaces none",
                 "[tools][copies]") {
    const std::size_t port = GENERATE(53U, 7946U);
    add(1, datagram);
    for (std::size_t id = 0; id < CopyFilter::packets_max; ++id) add(1, ip({.id = id}, udp({}, port)));
    add(2, datagram);
    CHECK(std::ranges::count(finish(), hello) == (port == 53 ? 1 : 2));
}

}  // namespace
}  // namespace memberlist::tools::capture_copies_test
