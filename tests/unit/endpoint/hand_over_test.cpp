// The hand-over of the application's state. The test plays the heir.
#include "core/gossip/hand_over.hpp"

#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "support/swim_script.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::hand_over_test {

struct Record final : Delegate {
    Bytes local_state(bool /*join*/) override { return to_bytes("state"); }
};

endpoint::EndpointConfig uncompressed() {
    endpoint::EndpointConfig config;
    config.frame.compression = wire::Compression::none;
    return config;
}

struct Leaver {
    Leaver() { hear_of("heir"); }
    void hear_of(std::string_view name) {
        const Bytes address{10, 0, 0, 2};
        const Bytes versions{1, 5, 2, 0, 0, 0};
        Bytes packet;
        wire::encode(wire::Alive{1, name, BytesView(address), 7946, {}, BytesView(versions)}, packet);
        bench.receive("10.0.0.2:7946", packet);
    }
    void begin() { bench.endpoint.begin(bench.now, OpId{1}, endpoint::HandOver{}, bench.out); }
    StreamId connect(std::size_t dial) {
        const StreamId stream = bench.asked<endpoint::Connect>().at(dial).id;
        bench.endpoint.on_stream_connected(bench.now, stream, bench.out);
        return stream;
    }
    bool is_over() const { return !bench.asked<endpoint::Finish>().empty(); }

    Record record;
    EndpointBench bench{uncompressed(), 200ms, {.delegate = &record}};
};

TEST_CASE("a hand-over lasts until the heir hangs up, because Go answers before it merges") {
    Leaver node;
    node.begin();
    const StreamId first = node.connect(0);
    const Bytes written = node.bench.asked<endpoint::WriteStream>().at(0).data;
    const auto ping = std::get<wire::Ping>(wire::decode_packet_message(written).value());
    Bytes ack;
    wire::encode(wire::Ack{.seq_no = ping.seq_no, .payload = {}}, ack);
    node.bench.receive(first, ack);

    const StreamId second = node.connect(1);
    Bytes reply;
    wire::encode_push_pull_header(false, 0, 0, reply);
    node.bench.receive(second, reply);
    CHECK_FALSE(node.is_over());
    node.bench.endpoint.on_stream_end(node.bench.now, second, node.bench.out);
    CHECK(node.is_over());
}

TEST_CASE("a round of sharing lasts until the member hangs up, too, or the next one would overtake it") {
    Leaver node;
    node.bench.endpoint.begin(node.bench.now, OpId{1}, endpoint::ShareState{2s, 64}, node.bench.out);
    const StreamId stream = node.connect(0);
    Bytes reply;
    wire::encode_push_pull_header(false, 0, 0, reply);
    node.bench.receive(stream, reply);
    CHECK_FALSE(node.is_over());
    node.bench.endpoint.on_stream_end(node.bench.now, stream, node.bench.out);
    REQUIRE(node.is_over());
    CHECK(node.bench.asked<endpoint::Finish>().at(0).reach.reached == 1);
}

TEST_CASE("a node whose name belongs to another one hands nothing over") {
    Record record;
    SwimScript s({}, {.delegate = &record});
    s.alive("n2");
    const bool is_taken = GENERATE(true, false);
    if (is_taken) s.alive("self", 1, "10.0.0.66:7946");
    s.swim.hand_over(s.now, OpId{1}, s.effects);
    s.collect();
    CHECK(s.stream_pings.empty() == is_taken);
}

TEST_CASE("a hand-over leaves the time for the leave's gossip, but takes from a tenth to a half") {
    const Leaver node;  // whose leave takes four ticks
    const core::NodeContext& state = node.bench.endpoint.state();
    CHECK(core::time_for_hand_over(state, 500ms) == 50ms);
    CHECK(core::time_for_hand_over(state, 1s) == 200ms);
    CHECK(core::time_for_hand_over(state, 10s) == 5s);
}

}  // namespace memberlist::test::hand_over_test
