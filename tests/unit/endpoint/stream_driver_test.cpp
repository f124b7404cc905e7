// Streams that end at an awkward moment, wait for a turn or a relayed state, or compete for room.
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "unit/endpoint/numbered_table.hpp"
#include "wire/compress.hpp"
#include "wire/decode.hpp"
#include "wire/keep_request.hpp"

namespace memberlist::endpoint::stream_driver_test {

using namespace std::chrono_literals;
using test::numbered_table;

struct Bench : test::EndpointBench {
    explicit Bench(const EndpointConfig& config = {}) : EndpointBench(config) {}

    // Accepts a stream, and does only the first slice of the work on `data`.
    StreamId begin(BytesView data, std::string_view from = "10.0.0.2:1") {
        const StreamId id = accept(from).value();
        endpoint.on_stream_data(now, id, data, out);
        return id;
    }
    StreamId join(const std::string& seed) {
        endpoint.begin(now, OpId{++operations}, Join{{seed}}, out);
        const StreamId id = asked<Connect>().back().id;
        endpoint.on_stream_connected(now, id, out);
        return id;
    }
    void reset(StreamId id) {
        endpoint.on_stream_closed(now, id, std::make_error_code(std::errc::connection_reset), out);
    }
    void send_kept(StreamId id) { endpoint.send_kept(now, id, Bytes(1), wire::Compression::none, out); }
    std::vector<StreamId> written() const {
        std::vector<StreamId> ids;
        for (const WriteStream& write : asked<WriteStream>()) ids.push_back(write.id);
        return ids;
    }

    std::uint64_t operations = 0;
};

EndpointConfig keeping() {
    EndpointConfig config;
    config.keeps_streams = true;
    return config;
}

Bytes ping_from(std::string_view name) {
    wire::Ping ping{.seq_no = 7, .node = "n0", .source = {}};
    ping.source.name = name;
    Bytes message;
    wire::encode(ping, message);
    return message;
}

// The first bytes of a push/pull.
Bytes unfinished(std::size_t bytes) {
    Bytes message;
    wire::encode_push_pull_header(false, 0, bytes, message);
    message.resize(bytes);
    return message;
}

// --- how streams end -----------------------------------------------------------------------------

TEST_CASE("calls about a stream that is closed have no effect") {
    Bench node(keeping());
    const StreamId id = node.begin(wire::keep_request);
    node.reset(id);
    node.out.clear();
    node.endpoint.on_stream_connected(node.now, id, node.out);
    node.send_kept(id);
    node.endpoint.close_kept(id, node.out);
    node.endpoint.give_up(node.now, id, node.out);
    CHECK(node.endpoint.may_read(node.now, id));
    CHECK(node.out.list().empty());
}

TEST_CASE("either side can end a kept stream between two messages") {
    Bench node(keeping());
    const StreamId id = node.begin(wire::keep_request);
    SECTION("we") { node.endpoint.close_kept(id, node.out); }
    SECTION("the peer") { node.endpoint.on_stream_end(node.now, id, node.out); }
    CHECK(node.aborted_streams() == std::vector{id});
    CHECK(node.asked<KeptReport>().back().end.code == Errc::stream_closed);
    CHECK(node.endpoint.state().drops.total() == 0);
}

TEST_CASE("a join fails if the shell has no memory for its stream") {
    Bench node;
    const StreamId id = node.join("10.0.0.2");
    node.endpoint.give_up(node.now, id, node.out);
    CHECK(node.aborted_streams() == std::vector{id});
    CHECK(node.asked<Finish>().at(0).join.failures().at(0).error.code == Errc::limit_exceeded);
}

TEST_CASE("a stream that breaks while its request is unpacked gets no answer, and frees its place") {
    const bool is_ping = GENERATE(false, true);
    const bool breaks = GENERATE(false, true);
    EndpointConfig config;
    config.frame.slice_bytes = 256;
    config.streams.accepted_max = 1;
    Bench node(config);
    const std::string text(20'000, 'x');
    Bytes request;
    wire::Compressor().wrap(wire::Compression::lzw,
                            is_ping ? ping_from(text) : numbered_table({}, {.user_state = text}), request);
    const StreamId id = node.begin(request);
    if (breaks) node.reset(id);
    node.finish_work();
    CHECK(node.written().empty() == breaks);
    CHECK(node.accept("10.0.0.3:1").has_value() == breaks);
}

// --- turns ---------------------------------------------------------------------------------------

TEST_CASE("a kept stream sends nothing while it is the peer's turn") {
    Bench node(keeping());
    const StreamId id = node.begin(wire::keep_request);
    node.send_kept(id);
    node.send_kept(id);
    CHECK(node.written() == std::vector{id});
}

TEST_CASE("the step that receives a compressed message unpacks only one slice of it") {
    EndpointConfig config;
    config.frame.slice_bytes = 20'000;
    Bench node(config);
    Bytes request;
    wire::Compressor().wrap(wire::Compression::lzw, ping_from(std::string(30'000, 'x')), request);
    const StreamId id = node.begin(request);
    CHECK(node.written().empty());
    node.endpoint.on_deadline(node.now, node.out);
    CHECK(node.written() == std::vector{id});
}

TEST_CASE("a user message that is copied in slices is delivered whole, and once") {
    Bench node;
    const std::string payload = std::string(std::size_t{1} << 20, 'x') + "the end";
    Bytes message;
    wire::encode_user_stream(as_bytes(payload), message);
    node.begin(message);
    node.finish_work();
    const auto events = node.asked<Announce>();
    REQUIRE(events.size() == 1);
    const bool is_whole = as_text(std::get<UserMessage>(events[0].event).payload) == payload;
    CHECK(is_whole);
}

TEST_CASE("a seed that answers early does not get our state before its turn") {
    EndpointConfig config;
    config.swim.members_encoded_per_step = 1;
    Bench node(config);
    node.begin(numbered_table({1, 2, 3, 4}));
    node.finish_work();
    node.out.clear();
    const StreamId first = node.join("10.0.0.2");
    const StreamId second = node.join("10.0.0.3");
    for (const std::uint8_t byte : unfinished(50))
        node.endpoint.on_stream_data(node.now, second, Bytes{byte}, node.out);
    node.finish_work();
    CHECK(node.written() == std::vector{first, second});
}

// --- places and bytes ----------------------------------------------------------------------------

TEST_CASE("a small push/pull that arrives during a merge needs a place for its answer") {
    EndpointConfig config;
    config.streams.push_pulls_max = 1;
    config.swim.merge_entries_per_step = 1;
    Bench node(config);
    const StreamId merging = node.begin(numbered_table({1, 2, 3, 4}));
    const StreamId late = node.begin(numbered_table({}), "10.0.0.3:1");
    node.finish_work();
    CHECK(node.written() == std::vector{merging});
    CHECK(node.aborted_streams() == std::vector{late});
}

TEST_CASE("pings and our own joins need none of the places for push/pulls") {
    EndpointConfig config;
    config.streams.push_pulls_max = 1;
    Bench node(config);
    node.begin(unfinished(100));
    const StreamId ping = node.begin(ping_from("n1"));
    CHECK(node.written() == std::vector{ping});
    node.receive(node.join("10.0.0.2"), numbered_table({0, 1}));
    CHECK(node.asked<Finish>().at(0).join.joined == 1);
    CHECK(node.aborted() == 0);
}

TEST_CASE("a push/pull keeps its place when a stream of a neighbor in its /64 network ends") {
    EndpointConfig config;
    config.streams.push_pulls_max = 1;
    Bench node(config);
    node.begin(unfinished(100), "[2001:db8::1]:1");
    node.reset(node.begin(ping_from("n1"), "[2001:db8::2]:1"));
    const StreamId second = node.begin(unfinished(100), "[2001:db8::1]:2");
    CHECK(node.aborted_streams() == std::vector{second});
}

TEST_CASE("the heaviest host of a /64 network loses a stream, whether its address is low or high") {
    const char* const address = GENERATE("[2001:db8::1]:1", "[2001:db8::3]:1");
    EndpointConfig config;
    config.streams.held_bytes_max = 1'000;
    Bench node(config);
    const StreamId heavy = node.begin(unfinished(900), address);
    node.begin(unfinished(200), "[2001:db8::2]:1");
    CHECK(node.aborted_streams() == std::vector{heavy});
}

TEST_CASE("a stream that we dialed does not pause behind those that its peer has opened") {
    EndpointConfig config;
    config.streams.held_bytes_max = 4 * progress_bytes;
    Bench node(config);
    node.begin(unfinished(progress_bytes));
    const StreamId accepted = node.begin(unfinished(progress_bytes));
    const StreamId dialed = node.join("10.0.0.2");
    node.receive(dialed, unfinished(progress_bytes));
    CHECK_FALSE(node.endpoint.may_read(node.now, accepted));
    CHECK(node.endpoint.may_read(node.now, dialed));
}

// --- joiners that wait for a relayed state -------------------------------------------------------

// It knows the members n1 and n2, which have a state.
struct Relay {
    Relay() {
        node.receive(node.accept("10.0.0.2:1").value(), numbered_table({1, 2}, {.user_state = "old"}));
        node.out.clear();
    }
    static EndpointConfig plain() {
        EndpointConfig config;
        config.frame.compression = wire::Compression::none;
        return config;
    }
    StreamId join(const std::vector<int>& members, bool is_compatible = true) {
        const StreamId id = node.accept("10.0.0.9:1").value();
        node.receive(id, numbered_table(members, {.join = true, .is_compatible = is_compatible}));
        return id;
    }
    void members_ack() {
        std::uint32_t seq_no = 0;  // without a ping key, pings count from 1
        for (const SendDatagram& ping : node.asked<SendDatagram>()) {
            Bytes ack;
            wire::encode(wire::Ack{.seq_no = ++seq_no, .payload = {}}, ack);
            node.receive(ping.to.to_string(), ack);
        }
        wait(100ms);
    }
    void member_answers(std::size_t question, std::string_view state) {
        const StreamId id = node.asked<Connect>().at(question).id;
        node.endpoint.on_stream_connected(node.now, id, node.out);
        node.receive(id, numbered_table({0, 1, 2}, {.user_state = state}));
    }
    void wait(Duration time) {
        node.now += time;
        node.endpoint.on_deadline(node.now, node.out);
        node.finish_work();
    }
    std::size_t questions() const { return node.asked<Connect>().size(); }
    std::string state_sent_to(StreamId joiner) const {
        for (const WriteStream& write : node.asked<WriteStream>()) {
            if (write.id != joiner) continue;
            const auto answer = wire::decode_stream_message(write.data, {});
            return std::string(as_text(std::get<wire::PushPull>(answer.value()).user_state));
        }
        return "no answer";
    }

    const std::function<bool()> always = [] { return true; };
    test::EndpointBench node{plain(), 0s, {.relays_state = &always}};
};

TEST_CASE("a relay answers a joiner that it refuses at once, and fetches no state for it") {
    Relay relay;
    CHECK(relay.state_sent_to(relay.join({8}, false)) == "");
    CHECK(relay.node.drops(Errc::incompatible_protocol) == 1);
    CHECK(relay.questions() == 0);
}

TEST_CASE("a relay answers the other joiners if one has hung up") {
    Relay relay;
    const StreamId patient = relay.join({8});
    const StreamId gone = relay.join({9});
    relay.node.endpoint.on_stream_end(relay.node.now, gone, relay.node.out);
    relay.members_ack();
    relay.member_answers(0, "state");
    CHECK(relay.state_sent_to(patient) == "state");
    CHECK(relay.state_sent_to(gone) == "no answer");
}

TEST_CASE("a relay may ask every member for a joiner that lists none or several") {
    const bool lists_none = GENERATE(false, true);
    Relay relay;
    const StreamId joiner = relay.join(lists_none ? std::vector<int>{} : std::vector{1, 2});
    relay.members_ack();
    relay.member_answers(0, "");
    relay.member_answers(1, "state");
    CHECK(relay.state_sent_to(joiner) == "state");
}

TEST_CASE("a relay asks the next member only when one stalls, and then waits without polling") {
    Relay relay;
    relay.join({8});
    relay.members_ack();
    relay.wait(2s - 1ms);
    CHECK(relay.questions() == 1);
    relay.wait(1ms);
    CHECK(relay.questions() == 2);
    relay.wait(2s);
    CHECK(relay.node.endpoint.next_deadline().value() - relay.node.now == 2s);
}

TEST_CASE("the late answer of a stalled member does not replace the relayed state") {
    Relay relay;
    const StreamId joiner = relay.join({8});
    relay.members_ack();
    relay.wait(2s);
    relay.member_answers(1, "prompt");
    relay.member_answers(0, "late");
    CHECK(relay.state_sent_to(joiner) == "prompt");
    CHECK(relay.state_sent_to(relay.join({9})) == "prompt");
}

}  // namespace memberlist::endpoint::stream_driver_test
