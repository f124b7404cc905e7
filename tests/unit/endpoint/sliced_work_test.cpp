// What a node does while it works on a large push/pull, and what becomes of the stream meanwhile.
#include "core/state/alive_message.hpp"
#include "core/state/versions.hpp"
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

const std::string peer = "10.0.0.2:7946";
constexpr std::size_t large = 5'000;  // members; many slices

endpoint::EndpointConfig plain() {
    endpoint::EndpointConfig config;
    config.frame.compression = wire::Compression::none;
    config.swim.merge_effects_per_step = 64;
    return config;
}

Bytes table_of(std::size_t members) {
    const auto versions = core::version_bytes({});
    Bytes message;
    wire::encode_push_pull_header(false, members, 0, message);
    for (std::size_t i = 0; i < members; ++i) {
        const std::string name = "member-" + std::to_string(i);
        const Bytes address{10, 1, static_cast<std::uint8_t>(i >> 8), static_cast<std::uint8_t>(i)};
        wire::encode_push_node({.name = name,
                                .address = BytesView(address),
                                .port = 7946,
                                .meta = {},
                                .incarnation = 1,
                                .state = 0,
                                .versions = BytesView(versions)},
                               message);
    }
    return message;
}

Bytes ping() {
    Bytes message;
    wire::encode(wire::Ping{.seq_no = 7, .node = "n0", .source = {}}, message);
    return message;
}

// A node that has received a large table in one piece, and has done the first slice.
struct BusyNode {
    explicit BusyNode(Duration gossip_interval = 0s)
        : bench(plain(), gossip_interval), stream(*bench.accept(peer)) {
        bench.endpoint.on_stream_data(bench.now, stream, table_of(large), bench.out);
    }
    bool is_at_work() const {
        const auto due = bench.endpoint.next_deadline();
        return due && *due <= bench.now;
    }
    std::size_t members() const { return bench.endpoint.members().size(); }
    const core::Member& self() const { return bench.endpoint.state().self_member(); }
    std::size_t packets() const { return bench.asked<endpoint::SendDatagram>().size(); }
    // Whether a packet carries this message.
    bool has_sent(BytesView message) const {
        const auto packets = bench.asked<endpoint::SendDatagram>();
        return std::any_of(packets.begin(), packets.end(), [&](const endpoint::SendDatagram& packet) {
            return as_text(bench.out.payload(packet)).find(as_text(message)) != std::string_view::npos;
        });
    }

    EndpointBench bench;
    StreamId stream;
};

}  // namespace

TEST_CASE("a node that merges a large table answers a ping after one slice", "[endpoint][slices]") {
    BusyNode node;
    REQUIRE(node.is_at_work());
    CHECK(node.members() < 200);
    std::size_t answered = 0;
    for (; node.is_at_work(); ++answered) {
        node.bench.out.clear();
        node.bench.receive(peer, ping());
        REQUIRE(node.packets() == 1);
        const std::size_t before = node.members();
        node.bench.endpoint.on_deadline(node.bench.now, node.bench.out);
        CHECK(node.members() - before <= 200);
    }
    CHECK(answered > large / 200);
    CHECK(node.members() == large + 1);
}

TEST_CASE("a node that is suspected while it merges a large table refutes before the merge ends",
          "[endpoint][slices]") {
    constexpr Duration gossip_interval = 200ms;
    BusyNode node(gossip_interval);
    const std::uint32_t suspected = node.self().incarnation;
    Bytes suspicion;
    wire::encode(wire::Suspect{.incarnation = suspected, .node = "n0", .from = "member-1"}, suspicion);
    node.bench.receive(peer, suspicion);
    REQUIRE(node.self().incarnation > suspected);
    Bytes refutation;
    wire::encode(*core::AliveMessage(node.self()), refutation);

    while (node.members() < 2) {  // until then, there is nobody to tell
        REQUIRE(node.is_at_work());
        node.bench.endpoint.on_deadline(node.bench.now, node.bench.out);
    }
    node.bench.now += 2 * gossip_interval;  // the first tick comes within that time
    node.bench.out.clear();
    node.bench.endpoint.on_deadline(node.bench.now, node.bench.out);
    CHECK(node.has_sent(refutation));
    CHECK(node.members() < large);
}

TEST_CASE("a table is merged to its end although the peer has gone", "[endpoint][slices]") {
    for (const bool breaks : {false, true}) {
        BusyNode node;
        REQUIRE(node.is_at_work());
        const std::size_t aborted = node.bench.aborted();
        if (breaks) {
            const auto reset = std::make_error_code(std::errc::connection_reset);
            node.bench.endpoint.on_stream_closed(node.bench.now, node.stream, reset, node.bench.out);
        } else {
            node.bench.endpoint.on_stream_end(node.bench.now, node.stream, node.bench.out);
        }
        node.bench.out.clear();
        node.bench.finish_work();
        CHECK(node.members() == large + 1);
        CHECK(node.bench.aborted() == 0);
        CHECK(aborted == 0);
        CHECK(node.bench.asked<endpoint::FinishStream>().size() == (breaks ? 0 : 1));
        CHECK(node.bench.endpoint.state().drops.total() == 0);
    }
}

TEST_CASE("a stream does not time out while we are at work on it", "[endpoint][slices]") {
    BusyNode node;
    node.bench.now += 60s;
    node.bench.finish_work();
    CHECK(node.members() == large + 1);
    CHECK(node.bench.aborted() == 0);
}

TEST_CASE("a small message is answered while a large one is being merged", "[endpoint][slices]") {
    BusyNode node;
    const auto other = node.bench.accept("10.0.0.3:7946");
    node.bench.out.clear();
    node.bench.endpoint.on_stream_data(node.bench.now, *other, ping(), node.bench.out);
    const auto written = node.bench.asked<endpoint::WriteStream>();
    REQUIRE(written.size() == 1);
    CHECK(written[0].id == *other);
    CHECK(node.is_at_work());
}

TEST_CASE("our own large member table is encoded in several steps and written at once",
          "[endpoint][slices]") {
    endpoint::EndpointConfig config = plain();
    config.swim.members_encoded_per_step = 100;
    EndpointBench bench(config);
    bench.receive(*bench.accept(peer), table_of(1'000));
    const auto reader = *bench.accept("10.0.0.3:7946");
    bench.out.clear();
    bench.endpoint.on_stream_data(bench.now, reader, table_of(0), bench.out);
    CHECK(bench.asked<endpoint::WriteStream>().empty());
    bench.finish_work();
    const auto written = bench.asked<endpoint::WriteStream>();
    REQUIRE(written.size() == 1);
    const auto decoded = wire::decode_stream_message(written[0].data, {});
    REQUIRE(decoded);
    CHECK(std::get<wire::PushPull>(*decoded).nodes.size() == 1'001);
    CHECK(bench.asked<endpoint::FinishStream>().size() == 1);
}

TEST_CASE("our large state is encoded for one stream at a time", "[endpoint][slices]") {
    struct Application final : Delegate {
        Bytes local_state(bool) override {
            ++encoded;
            return Bytes(300'000);
        }
        std::size_t encoded = 0;
    };
    Application application;
    const bool has_large_table = GENERATE(false, true);
    EndpointBench bench(plain(), 0s, {.delegate = has_large_table ? nullptr : &application});
    if (has_large_table) bench.receive(*bench.accept(peer), table_of(2'000));
    bench.out.clear();
    constexpr std::size_t streams = 20;
    for (std::size_t i = 0; i < streams; ++i)
        bench.endpoint.on_stream_data(bench.now, *bench.accept(peer), table_of(0), bench.out);
    const std::size_t at_once = has_large_table ? 0 : 1;  // nobody knew how large it is
    CHECK(bench.asked<endpoint::WriteStream>().size() == at_once);
    CHECK(application.encoded == at_once);
    bench.finish_work();
    CHECK(bench.asked<endpoint::WriteStream>().size() == streams);
}

// --- whose turn it is ----------------------------------------------------------------------------

namespace {

// `busy` sends ten large tables, then `asking` asks for ours. Returns how many tables are merged
// before it has the answer.
std::uint64_t merged_before_answer(std::string_view busy, std::string_view asking) {
    EndpointBench bench(plain());
    bench.receive(*bench.accept(peer), table_of(large));
    const std::uint64_t& merged = bench.endpoint.state().counters.states_merged;
    const std::uint64_t before = merged;
    for (int i = 0; i < 10; ++i)
        bench.endpoint.on_stream_data(bench.now, *bench.accept(busy), table_of(large), bench.out);
    const StreamId reader = *bench.accept(asking);
    bench.endpoint.on_stream_data(bench.now, reader, table_of(0), bench.out);
    const auto is_answered = [&] {
        const auto written = bench.asked<endpoint::WriteStream>();
        return std::any_of(written.begin(), written.end(),
                           [&](const endpoint::WriteStream& write) { return write.id == reader; });
    };
    while (!is_answered()) {
        REQUIRE(bench.endpoint.next_deadline() <= bench.now);
        bench.endpoint.on_deadline(bench.now, bench.out);
    }
    return merged - before - 1;  // without the empty table of `asking`
}

}  // namespace

TEST_CASE("a peer that sends many large tables delays others by one of them", "[endpoint][slices]") {
    CHECK(merged_before_answer("10.9.9.9:1000", "10.0.0.3:7946") == 1);
    CHECK(merged_before_answer("[2001:db8:0:1::bad]:1000", "[2001:db8:0:1::1]:7946") == 1);
    CHECK(merged_before_answer("10.9.9.9:1000", "10.9.9.9:1001") == 10);
}

TEST_CASE("a peer cannot prolong its turn by replacing the stream that we work on", "[endpoint][slices]") {
    endpoint::EndpointConfig config = plain();
    config.streams.accepted_per_source_max = 2;
    EndpointBench bench(config);
    bench.receive(*bench.accept(peer), table_of(large));
    const auto send_table = [&](std::string_view from) {
        bench.endpoint.on_stream_data(bench.now, *bench.accept(from), table_of(large), bench.out);
    };
    for (int i = 0; i < 2; ++i) send_table("10.9.9.9:1000");
    const StreamId reader = *bench.accept("10.0.0.3:7946");
    bench.endpoint.on_stream_data(bench.now, reader, table_of(0), bench.out);
    bench.out.clear();
    bench.now += config.streams.accepted_grace;
    CHECK_FALSE(bench.accept("10.9.9.9:1000"));
    bench.finish_work();
    CHECK(bench.aborted() == 0);
    const auto answers = bench.asked<endpoint::WriteStream>();
    REQUIRE(answers.size() == 3);
    CHECK(answers[1].id == reader);
}

TEST_CASE("200 peers that ask for a large table at once all get the whole of it", "[endpoint][slices]") {
    EndpointBench bench({});
    bench.receive(*bench.accept(peer), table_of(large));
    for (int i = 0; i < 200; ++i) {
        const StreamId id = *bench.accept("10.2.0." + std::to_string(i) + ":1000");
        bench.endpoint.on_stream_data(bench.now, id, table_of(0), bench.out);
    }
    std::size_t answers = 0;
    Bytes last;
    while (bench.endpoint.next_deadline().value_or(TimePoint::max()) <= bench.now) {
        bench.out.clear();
        bench.endpoint.on_deadline(bench.now, bench.out);
        for (const auto& answer : bench.asked<endpoint::WriteStream>()) {
            ++answers;
            last = answer.data;
            bench.endpoint.on_stream_closed(bench.now, answer.id, {}, bench.out);
        }
    }
    CHECK(answers == 200);
    EndpointBench joiner({});
    joiner.receive(*joiner.accept(peer), last);
    CHECK(joiner.endpoint.members().size() == large + 1);
}
