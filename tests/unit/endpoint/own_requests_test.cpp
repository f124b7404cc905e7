// The packets, pings, push/pulls and looks that a node begins. The test plays its peers.
#include "endpoint/endpoint.hpp"
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "support/log_recorder.hpp"
#include "unit/endpoint/numbered_table.hpp"
#include "wire/decode.hpp"

namespace memberlist::endpoint::own_requests_test {

using namespace std::chrono_literals;
using test::numbered_table;

Node peer() {
    return {
        .name = "n1", .address = SocketAddress::parse("10.0.0.2:7946").value(), .meta = {}, .versions = {}};
}

// No periodic work, and a table takes one step for each entry.
EndpointConfig quiet() {
    EndpointConfig config = test::EndpointBench::named({}, 0s);
    config.frame.compression = wire::Compression::none;
    config.swim.merge_entries_per_step = 1;
    return config;
}

// Unlike an EndpointBench, it has a log, may do periodic work, and has no entropy.
struct Caller {
    explicit Caller(const EndpointConfig& config) : endpoint(config, Rng(1), entropy, {}, log.logger()) {
        endpoint.start(now, out);
    }
    template <class Kind>
    std::optional<Kind> first() const {
        for (const Action& action : out.list()) {
            if (const auto* kind = std::get_if<Kind>(&action)) return *kind;
        }
        return std::nullopt;
    }
    // Waits up to two minutes for the next dial, and connects it.
    Connect take_call() {
        const TimePoint end = now + 2min;
        while (!first<Connect>() && now < end) {
            now = std::max(now, endpoint.next_deadline().value_or(end));
            endpoint.on_deadline(now, out);
        }
        const Connect call = first<Connect>().value();
        out.clear();
        endpoint.on_stream_connected(now, call.id, out);
        return call;
    }
    bool has_asked_to_join() const {
        const Bytes request = first<WriteStream>().value().data;
        return std::get<wire::PushPull>(wire::decode_stream_message(request, {}).value()).join;
    }
    void receive(StreamId id, BytesView data) {
        endpoint.on_stream_data(now, id, data, out);
        while (endpoint.next_deadline().value_or(TimePoint::max()) <= now) endpoint.on_deadline(now, out);
    }
    void reset(StreamId id) {
        endpoint.on_stream_closed(now, id, std::make_error_code(std::errc::connection_reset), out);
    }
    void peer_joins() {
        receive(endpoint.on_stream_accepted(now, peer().address, out).value(),
                numbered_table({1}, {.join = true}));
    }
    void peer_leaves() {
        Bytes leave;
        wire::encode(wire::Dead{.incarnation = 1, .node = "n1", .from = "n1"}, leave);
        endpoint.on_datagram(now, peer().address, leave, out);
    }
    bool has_logged(std::string_view text) const {
        return std::ranges::any_of(
            log.lines, [&](const std::string& line) { return line.find(text) != std::string::npos; });
    }

    test::LogRecorder log;
    test::FixedEntropy entropy{Bytes()};
    Actions out;
    TimePoint now{1000s};
    Endpoint endpoint;
};

TEST_CASE("a packet that cannot be encrypted is logged and counted, and not sent") {
    EndpointConfig config = quiet();
    config.frame.keyring = Keyring::create(Bytes(16, 1)).value();
    Caller node(config);
    REQUIRE(node.endpoint.send_best_effort(node.now, peer(), as_bytes("secret"), node.out));
    CHECK_FALSE(node.first<SendDatagram>());
    CHECK(node.endpoint.state().drops.total() == 1);
    CHECK(node.has_logged("Encryption of message failed"));
}

TEST_CASE("a ping cannot go both over TCP and through a member") {
    Caller node(quiet());
    node.endpoint.begin(node.now, OpId{1},
                        Ping{.to = peer(), .path = {.over_stream = true, .through = peer()}}, node.out);
    CHECK(node.first<Finish>().value().error.code == Errc::invalid_argument);
    CHECK_FALSE(node.first<Connect>());
}

TEST_CASE("a ping over TCP that has no time left is not dialed") {
    Caller node(quiet());
    node.endpoint.begin(node.now, OpId{1},
                        Ping{.to = peer(), .path = {.over_stream = true}, .ack_timeout = 0s}, node.out);
    node.endpoint.on_deadline(node.now, node.out);
    CHECK(node.first<Finish>().value().error.code == Errc::no_response);
    CHECK_FALSE(node.first<Connect>());
}

TEST_CASE("a broken ping over TCP is logged unless its target has left") {
    const bool has_left = GENERATE(false, true);
    Caller node(quiet());
    node.peer_joins();
    node.endpoint.begin(node.now, OpId{1}, Ping{.to = peer(), .path = {.over_stream = true}}, node.out);
    const StreamId id = node.take_call().id;
    if (has_left) node.peer_leaves();
    node.reset(id);
    CHECK(node.has_logged("Failed fallback TCP ping") != has_left);
}

TEST_CASE("the answer to a periodic push/pull is merged to its end, or logged as a failure") {
    const bool is_compatible = GENERATE(false, true);
    EndpointConfig config = quiet();
    config.swim.push_pull_interval = 30s;
    Caller node(config);
    node.peer_joins();
    node.receive(node.take_call().id, numbered_table({1, 2, 3, 4}, {.is_compatible = is_compatible}));
    CHECK(node.endpoint.members().size() == (is_compatible ? 5U : 2U));
    CHECK(node.has_logged("Push/Pull with n1 failed") != is_compatible);
}

TEST_CASE("a node keeps trying its configured seed after the application has joined another") {
    EndpointConfig config = quiet();
    config.seeds = {"10.9.9.9:7946"};
    Caller node(config);
    node.reset(node.take_call().id);
    node.endpoint.begin(node.now, OpId{1}, Join{{"10.0.0.2"}}, node.out);
    node.receive(node.take_call().id, numbered_table({0, 1}));
    REQUIRE(node.first<Finish>().value().join.joined == 1);
    CHECK(node.take_call().to.to_string() == "10.9.9.9:7946");
}

TEST_CASE("once a member has gone, a node reads a seed's whole table before it joins there again") {
    EndpointConfig config = quiet();
    config.seeds = {"10.9.9.9:7946"};  // no member advertises this address
    config.seed_rejoin_interval = 10s;
    Caller node(config);
    node.receive(node.take_call().id, numbered_table({0, 1}));
    node.peer_leaves();
    const StreamId look = node.take_call().id;
    CHECK_FALSE(node.has_asked_to_join());
    node.receive(look, numbered_table({5, 6, 7, 0}));  // only the last entry shows that it is ours
    REQUIRE(node.first<Connect>());
    node.take_call();
    CHECK(node.has_asked_to_join());
}

}  // namespace memberlist::endpoint::own_requests_test
