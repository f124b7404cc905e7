// From frames to arrivals: tunnels, fragments and kept connections.
#include "debug/capture_traffic.hpp"

#include <pcap.h>

#include "captured_output.hpp"
#include "debug/ip_headers.hpp"
#include "dissect/arrival_printer.hpp"
#include "support/catch.hpp"
#include "support/traffic.hpp"
#include "transports/framing.hpp"
#include "tree_fixture.hpp"
#include "wire/keep_request.hpp"

namespace memberlist::tools::capture_traffic_test {
namespace {

using namespace test::traffic;
using Catch::Matchers::Contains;
using Messages = std::vector<Bytes>;

const Bytes hello = in_packet(as_bytes("a message of more than two fragments"));
const Bytes keep = to_bytes(wire::keep_request);
Bytes batch_on(std::string_view topic) { return batch_of({{1, {}, on_topic(topic)}}); }

enum Side { dialer, acceptor };

// As `tcpdump -i any` writes it.
struct Capture {
    void add(BytesView packet) {
        traffic.add({DLT_LINUX_SLL, now, concat({Bytes(14), u16(0x0800), packet})});
    }
    // The next segment of the connection. It is lost unless it is added.
    Bytes segment(Side side, BytesView bytes, std::uint8_t flags = tcp_ack) {
        return tcp_packet(side == acceptor, std::exchange(next[side], next[side] + bytes.size()), flags,
                          bytes);
    }
    void send(Side side, BytesView bytes) { add(segment(side, bytes)); }
    void connect() {
        add(tcp_packet(false, 0, tcp_syn, {}));
        add(tcp_packet(true, 0, tcp_syn | tcp_ack, {}));
    }
    Messages messages() const {
        Messages all;
        for (const Arrival& arrival : arrivals) all.push_back(arrival.bytes);
        return all;
    }
    std::string printed(const TreeOptions& options = {}) {
        traffic.finish();
        return test::printed_by([&] {
            ArrivalPrinter printer(options, {.is_terminal = true});
            for (const Arrival& arrival : arrivals) printer.print(arrival);
            printer.print_summary({});
        });
    }

    WallTime now;
    std::array<std::size_t, 2> next{1, 1};
    std::vector<Arrival> arrivals;
    CaptureTraffic traffic{7946, [this](const Arrival& arrival) { arrivals.push_back(arrival); }};
};

TEST_CASE_METHOD(Capture, "packets in tunnels arrive with their own addresses", "[tools][capture]") {
    add(in_each_tunnel(ip({.back = true}, udp(hello))).at(GENERATE(range(0U, 6U))));
    REQUIRE(messages() == Messages{hello});
    CHECK(arrivals[0].to.to_string() == "10.0.0.1:7946");
    CHECK(traffic.skipped().is_empty());
}

TEST_CASE_METHOD(Capture, "tunnels are opened only to a certain depth", "[tools][capture]") {
    Bytes packet = ip({}, udp(hello));
    for (int depth = 0; depth < 10; ++depth) {
        add(packet = ip({.protocol = 4}, packet));
        now += CopyFilter::delay_max;
    }
    CHECK(arrivals.size() == CaptureTraffic::tunnels_max);
}

TEST_CASE_METHOD(Capture, "a packet that is seen inside and outside a tunnel arrives once",
                 "[tools][capture]") {
    const Bytes outside = ip({}, udp(hello));
    const Bytes inside = ip({}, vxlan(outside));
    for (const Bytes& packet : {outside, inside, inside, outside}) add(packet);
    CHECK(arrivals.size() == 2);
    add(outside);
    add(ip({}, vxlan(ip({.back = true}, udp(hello)))));
    now += std::chrono::seconds(2);
    add(inside);
    CHECK(arrivals.size() == 5);
}

TEST_CASE("fragments are joined in any order, and their copies are no loss", "[tools][capture]") {
    auto parts = fragments({.is_v6 = GENERATE(false, true)}, udp(hello), 16);
    const int copies = GENERATE(1, 2);
    std::sort(parts.begin(), parts.end());
    do {
        Capture capture;
        for (const Bytes& part : parts) {
            for (int i = 0; i < copies; ++i) capture.add(part);
        }
        capture.traffic.finish();
        CHECK(capture.messages() == Messages{hello});
        CHECK(capture.traffic.skipped().is_empty());
    } while (std::next_permutation(parts.begin(), parts.end()));
}

TEST_CASE_METHOD(Capture, "fragments are joined inside and outside a tunnel", "[tools][capture]") {
    for (const Bytes& inner : fragments({}, udp(hello), 16)) {
        for (const Bytes& outer : fragments({}, vxlan(inner), 24)) add(outer);
    }
    CHECK(messages() == Messages{hello});
}

TEST_CASE_METHOD(Capture, "a packet that lacks a fragment does not wait forever", "[tools][capture]") {
    const auto parts = fragments({}, udp(hello), 16);
    add(parts[0]);
    add(parts[2]);
    CHECK(arrivals.empty());
    SECTION("time passes") {
        now += FragmentAssembly::wait_max;
        add(parts[1]);
    }
    SECTION("too many wait") {
        for (std::size_t id = 1; id <= FragmentAssembly::packets_max; ++id)
            add(ip({.id = id, .offset = 8}, hello));
    }
    REQUIRE(messages() == Messages{in_packet(as_bytes("a messa"))});
    CHECK_THAT(printed(), Contains("CUT at 8: the rest is in other IP fragments"));
    CHECK_THAT(traffic.skipped().to_text(), Contains("udp-fragments"));
}

TEST_CASE_METHOD(Capture, "a packet whose last fragment exceeds the snap length is cut", "[tools][capture]") {
    auto parts = fragments({}, udp(hello), 16);
    parts.back().pop_back();
    for (const Bytes& part : parts) add(part);
    CHECK_THAT(printed(), Contains("CUT at 36"));
}

TEST_CASE_METHOD(Capture, "a first fragment that exceeds the snap length arrives at once",
                 "[tools][capture]") {
    auto parts = fragments({.is_v6 = GENERATE(false, true)}, udp(hello), 16);
    parts.front().pop_back();
    for (const Bytes& part : parts) {
        add(part);
        CHECK(arrivals.size() == 1);
    }
    CHECK_THAT(printed(), Contains("CUT at 7"));
    CHECK(arrivals.size() == 1);
    CHECK(traffic.skipped().is_empty());
}

TEST_CASE_METHOD(Capture, "skipped packets are counted by protocol and port", "[tools][capture]") {
    add(ip({.protocol = 1}, hello));
    add(ip({}, udp(hello, 8301)));
    add(ip({}, vxlan(ip({.id = 1}, udp(hello, 8301)))));
    add(ip({}, udp(hello, 4789)));
    add({});
    CHECK(arrivals.empty());
    CHECK_THAT(traffic.skipped().to_text(),
               Contains("2 udp port 8301, 1 icmp, 1 non-ip, 1 udp port 4789;") && Contains("--port 8301"));
}

TEST_CASE_METHOD(Capture, "a kept connection is shown message by message, in order", "[tools][capture]") {
    test::Layers layers{.is_stream = true, .compress = GENERATE(false, true), .label = "blue"};
    if (GENERATE(false, true)) layers.keys = {test::golden_key()};
    const std::size_t segment_bytes = GENERATE(1U, 1'400U);
    const bool repeats_label = GENERATE(false, true);
    connect();
    Messages sent;
    for (const Bytes& message :
         {keep, greeting_of_b(), batch_on("one"), confirmation_of({0}), batch_on("two")}) {
        const Side side = sent.size() % 2 == 0 ? dialer : acceptor;
        const bool has_label = side == dialer && (repeats_label || sent.empty());
        const Bytes labeled = test::enclosed(message, layers);
        for (BytesView rest = sent.emplace_back(labeled.begin() + (has_label ? 0 : 6), labeled.end());
             !rest.empty();) {
            const std::size_t bytes = std::min(segment_bytes, rest.size());
            const Bytes packet = segment(side, rest.first(bytes));
            add(packet);
            add(ip({}, vxlan(packet)));
            rest = rest.subspan(bytes);
        }
        now += std::chrono::seconds(1);
    }
    REQUIRE(messages() == sent);
    CHECK(arrivals[4].time == WallTime(std::chrono::seconds(4)));
    CHECK_THAT(printed(test::with_keys(layers.keys)), Contains("greeting") && Contains("accepted=1") &&
                                                          Contains("\"two\"") && Contains("2 streams") &&
                                                          Contains("0 of them broken\n"));
    if (!layers.keys.empty()) CHECK_THAT(printed(), Contains(", 2 of them broken\n"));
}

TEST_CASE_METHOD(Capture, "a kept connection is read behind the opening of a transport", "[tools][capture]") {
    const BytesView opening =
        transports::stream_opening(GENERATE(transports::Framing::dskit, transports::Framing::alertmanager));
    connect();
    send(dialer, opening);
    send(dialer, concat({keep, batch_on("one")}));
    CHECK(messages() == Messages{concat({opening, keep}), batch_on("one")});
}

TEST_CASE_METHOD(Capture, "a stream of one message arrives at its end, with its surplus",
                 "[tools][capture]") {
    connect();
    send(dialer, in_stream(hello));
    send(dialer, hello);
    CHECK(arrivals.empty());
    add(segment(dialer, {}, tcp_fin));
    CHECK(messages() == Messages{concat({in_stream(hello), hello})});
}

TEST_CASE_METHOD(Capture, "a capture may begin and end inside a message", "[tools][capture]") {
    const Bytes batch = batch_on("one");
    send(dialer, BytesView(batch).subspan(GENERATE(range(1U, 40U))));
    send(dialer, batch);
    send(dialer, BytesView(batch).first(30));
    CHECK_THAT(printed(), Contains("CUT at 0: the capture lacks the beginning") && Contains("\"one\"") &&
                              Contains("CUT at 30: cut short") && Contains("0 of them broken, 1 cut"));
}

TEST_CASE_METHOD(Capture, "a kept connection is read on behind what the capture lacks", "[tools][capture]") {
    const Bytes batch = batch_on("lost");
    std::string reason = "CUT at 0: the capture lacks a TCP segment";
    connect();
    send(dialer, keep);
    SECTION("a whole message") { segment(dialer, batch); }
    SECTION("its middle") {
        send(dialer, BytesView(batch).first(20));
        segment(dialer, BytesView(batch).subspan(20, 20));
        send(dialer, BytesView(batch).subspan(40));
        reason = "CUT at 20: the capture lacks a TCP segment";
    }
    SECTION("what exceeds the snap length") {
        add(BytesView(segment(dialer, batch)).first(70));
        reason = "CUT at 30: cut short by the capture";
    }
    send(dialer, batch_on("next"));
    CHECK_THAT(printed(),
               Contains("keep-request") && Contains(reason) && Contains("\"next\"") && !Contains("BROKEN"));
    CHECK(arrivals.size() == 3);
}

TEST_CASE_METHOD(Capture, "a member behind a gap in a push/pull is not taken for a ping",
                 "[tools][capture]") {
    Bytes member{0};  // the last byte of the member before it
    wire::encode_push_node({}, member);
    connect();
    segment(dialer, hello);
    send(dialer, member);
    CHECK_THAT(printed(), Contains("lacks a TCP segment") && !Contains("ping"));
}

TEST_CASE_METHOD(Capture, "a late copy of the SYN does not end a stream", "[tools][capture]") {
    connect();
    send(dialer, BytesView(keep).first(10));
    connect();
    add(segment(dialer, BytesView(keep).subspan(10), tcp_fin));
    CHECK(messages() == Messages{keep});
}

TEST_CASE_METHOD(Capture, "a gap is given up when too much waits behind it", "[tools][capture]") {
    const Bytes large = in_stream(Bytes(60'000));
    connect();
    segment(dialer, keep);
    for (int i = 0; i < 150; ++i) send(dialer, large);
    CHECK(arrivals.size() == 151);
}

TEST_CASE_METHOD(Capture, "only unfinished messages count toward the bound on memory", "[tools][capture]") {
    StreamAssembly streams([&](const Arrival& message) { arrivals.push_back(message); }, 1'000);
    const auto feed = [&](Side side, BytesView bytes) {
        streams.add({}, parse_segment(parse_ip(DLT_RAW, segment(side, bytes)).value()).value());
    };
    const Bytes large = in_stream(Bytes(2'000));
    feed(dialer, keep);
    for (int i = 0; i < 3; ++i) feed(dialer, large);
    feed(dialer, BytesView(large).first(400));
    CHECK(arrivals.size() == 4);
    feed(acceptor, BytesView(large).first(700));
    REQUIRE(arrivals.size() == 5);
    CHECK(arrivals.back().missing == Missing::memory);
    feed(dialer, BytesView(large).subspan(400));
    CHECK(arrivals.back().bytes == large);
}

TEST_CASE_METHOD(Capture, "an unfinished stream is broken only if its sender has ended it",
                 "[tools][capture]") {
    const Bytes message = in_stream(hello);
    const bool is_ended = GENERATE(false, true);
    connect();
    add(segment(dialer, BytesView(message).first(20), is_ended ? tcp_fin : tcp_ack));
    CHECK_THAT(printed(), Contains(is_ended ? "1 of them broken" : "0 of them broken, 1 cut"));
}

TEST_CASE_METHOD(Capture, "a stream arrives as soon as its receiver resets it", "[tools][capture]") {
    if (GENERATE(false, true)) connect();
    send(dialer, in_stream(hello));
    CHECK(arrivals.empty());
    add(segment(acceptor, {}, tcp_rst));
    CHECK(messages() == Messages{in_stream(hello)});
}

TEST_CASE_METHOD(Capture, "the key is not blamed alone if the capture may have missed the label",
                 "[tools][capture]") {
    test::Layers layers{.is_stream = true, .label = "blue"};
    layers.keys = {test::golden_key()};
    const Bytes labeled = test::enclosed(in_stream(hello), layers);
    const bool has_opening = GENERATE(false, true);
    if (has_opening) connect();
    add(segment(GENERATE(dialer, acceptor), BytesView(labeled).subspan(6), tcp_fin));
    const std::string text = printed(test::with_keys(layers.keys));
    CHECK_THAT(text, Contains("could decrypt"));
    CHECK((text.find("pass --label") == text.npos) == has_opening);
}

}  // namespace
}  // namespace memberlist::tools::capture_traffic_test
