// The exchanges of a join with one address, step by step. The test plays the peer.
#include <functional>

#include "endpoint/endpoint.hpp"
#include "support/catch.hpp"
#include "support/seeded_entropy.hpp"
#include "wire/compound.hpp"
#include "wire/crc.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

using Customize = std::function<void(endpoint::EndpointConfig&)>;

// "n0" at 10.0.0.1:7946 joins 10.0.0.2:7946.
class Joiner {
public:
    explicit Joiner(const std::vector<std::string>& seeds = {"10.0.0.2:7946"}, Duration timeout = 0s,
                    const Customize& customize = {})
        : endpoint_(config(customize), Rng(1), entropy_, {}, Logger{}) {
        step([&](auto& out) { endpoint_.start(now_, out); });
        step([&](auto& out) { endpoint_.begin(now_, OpId{1}, endpoint::Join{seeds, timeout}, out); });
    }

    void peer_takes_the_call() {
        step([&](auto& out) { endpoint_.on_stream_connected(now_, dialed.back(), out); });
    }
    template <class Answer>
    void peer_answers(const Answer& answer) {
        Bytes message;
        wire::encode(answer, message);
        peer_says(message);
    }
    void peer_says(BytesView bytes) {
        step([&](auto& out) { endpoint_.on_stream_data(now_, dialed.back(), bytes, out); });
    }
    // The node's last message comes back to it, as through a proxy.
    void somebody_dials() {
        const Bytes own = written;
        StreamId id{};
        step([&](auto& out) {
            id = endpoint_.on_stream_accepted(now_, *SocketAddress::parse("10.0.0.3:50000"), out).value();
        });
        step([&](auto& out) { endpoint_.on_stream_data(now_, id, own, out); });
    }
    void peer_ends() {
        step([&](auto& out) { endpoint_.on_stream_end(now_, dialed.back(), out); });
    }
    void peer_resets() {
        const auto error = std::make_error_code(std::errc::connection_reset);
        step([&](auto& out) { endpoint_.on_stream_closed(now_, dialed.back(), error, out); });
    }
    // Answers the node's last ping from `from`, and adds `gossip`.
    void peer_acks(const std::optional<wire::Alive>& gossip = {}, const char* from = "10.0.0.2:7946") {
        REQUIRE(pinged);
        Bytes ack, alive, packet;
        wire::encode(wire::Ack{.seq_no = *pinged, .payload = {}}, ack);
        std::vector<BytesView> parts{ack};
        if (gossip) wire::encode(*gossip, alive), parts.push_back(alive);
        wire::encode_compound(parts, packet);
        step([&](auto& out) { endpoint_.on_datagram(now_, *SocketAddress::parse(from), packet, out); });
    }
    void wait(Duration duration) {
        const TimePoint end = now_ + duration;
        while (endpoint_.next_deadline() && *endpoint_.next_deadline() <= end) {
            now_ = *endpoint_.next_deadline();
            step([&](auto& out) { endpoint_.on_deadline(now_, out); });
        }
        now_ = end;
    }

    // Returns its last push/pull, valid until the next one.
    wire::PushPull said() const {
        return std::get<wire::PushPull>(*wire::decode_stream_message(written, {}));
    }

    // Returns the incarnation in its record of itself.
    std::uint32_t said_incarnation() const {
        for (const auto& node : said().nodes) {
            if (node.name == "n0") return node.incarnation;
        }
        return 0;
    }

    std::vector<StreamId> dialed;
    std::vector<StreamId> aborted;
    std::optional<std::uint32_t> pinged;  // the number of its last ping
    std::size_t lookups_forgotten = 0;
    Bytes written;
    std::optional<endpoint::Finish> finished;
    std::vector<SeedsTried> in_background;

private:
    static endpoint::EndpointConfig config(const Customize& customize) {
        endpoint::EndpointConfig config;
        config.local.name = "n0";
        config.local.address = *SocketAddress::parse("10.0.0.1:7946");
        config.frame.compression = wire::Compression::none;
        config.swim.probe_interval = config.swim.probe_timeout = 1h;
        config.swim.gossip_interval = config.swim.push_pull_interval = config.swim.heal_interval = 0s;
        if (customize) customize(config);
        return config;
    }

    template <class Call>
    void step(Call call) {
        endpoint::Actions out;
        call(out);
        for (const endpoint::Action& action : out.list()) {
            if (const auto* dial = std::get_if<endpoint::Connect>(&action)) dialed.push_back(dial->id);
            if (const auto* abort = std::get_if<endpoint::AbortStream>(&action)) aborted.push_back(abort->id);
            if (std::holds_alternative<endpoint::ForgetSeeds>(action)) ++lookups_forgotten;
            if (const auto* write = std::get_if<endpoint::WriteStream>(&action)) written = write->data;
            if (const auto* sent = std::get_if<endpoint::SendDatagram>(&action)) {
                const auto packet = BytesView(out.bytes()).subspan(sent->offset, sent->size);
                const auto message = wire::decode_packet_message(packet.subspan(wire::crc_header_bytes));
                const auto* ping = message ? std::get_if<wire::Ping>(&*message) : nullptr;
                if (ping != nullptr) pinged = ping->seq_no;
            }
            if (const auto* finish = std::get_if<endpoint::Finish>(&action)) finished = *finish;
            if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
                if (const auto* tried = std::get_if<SeedsTried>(&announce->event))
                    in_background.push_back(*tried);
            }
        }
    }

    TimePoint now_{1000s};
    SeededEntropy entropy_{1};
    endpoint::Endpoint endpoint_;
};

// The peer's record of "n0".
struct Record {
    NodeState state = NodeState::alive;
    std::uint32_t incarnation = 1;
    Bytes address{10, 0, 0, 1};
};

// A push/pull that lists "n1", and "n0" if `own` is given. Valid while `own` lives.
wire::PushPull state_of_peer(const Record* own = nullptr) {
    static const Bytes versions{1, 5, 2, 0, 0, 0};
    static const Bytes peer_address{10, 0, 0, 2};
    const auto node = [](std::string_view name, BytesView address, NodeState state,
                         std::uint32_t incarnation) {
        return wire::PushNodeState{.name = name,
                                   .address = address,
                                   .port = 7946,
                                   .meta = {},
                                   .incarnation = incarnation,
                                   .state = static_cast<std::int64_t>(state),
                                   .versions = BytesView(versions)};
    };
    wire::PushPull state{.join = false, .nodes = {}, .user_state = {}};
    state.nodes.push_back(node("n1", peer_address, NodeState::alive, 1));
    if (own != nullptr) state.nodes.push_back(node("n0", own->address, own->state, own->incarnation));
    return state;
}

}  // namespace

TEST_CASE("after a join's answer a node waits until the peer closes, then looks with an empty push/pull") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    CHECK(joiner.said().join);
    CHECK(joiner.said().nodes.size() == 1);
    joiner.peer_answers(state_of_peer());
    joiner.wait(5s);
    CHECK(joiner.dialed.size() == 1);  // the peer may still be merging
    SECTION("with an end") { joiner.peer_ends(); }
    SECTION("with a reset") { joiner.peer_resets(); }
    joiner.peer_acks();
    REQUIRE(joiner.dialed.size() == 2);
    CHECK_FALSE(joiner.finished);
    joiner.peer_takes_the_call();
    CHECK_FALSE(joiner.said().join);
    CHECK(joiner.said().nodes.empty());
    CHECK(joiner.said().user_state.empty());
    const Record own;
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.finished);
    CHECK(joiner.finished->join.joined == 1);
    CHECK(joiner.dialed.size() == 2);
}

TEST_CASE("a peer that never closes the join stream is looked at after the stream timeout") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer());
    joiner.wait(20s - 1ms);
    CHECK_FALSE(joiner.pinged);
    joiner.wait(1ms);
    joiner.peer_acks();
    CHECK(joiner.dialed.size() == 2);
}

TEST_CASE("bytes behind the answer to a join mean nothing") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer());
    joiner.peer_answers(state_of_peer());
    CHECK_FALSE(joiner.finished);
    joiner.peer_ends();
    joiner.peer_acks();
    CHECK(joiner.dialed.size() == 2);
}

TEST_CASE("only the node's own alive message, in the peer's ack, spares a join the look") {
    const Bytes versions{1, 5, 2, 0, 0, 0}, own_ip{10, 0, 0, 1}, other_ip{10, 0, 0, 9};
    wire::Alive alive{.incarnation = 1,
                      .node = "n0",
                      .address = BytesView(own_ip),
                      .port = 7946,
                      .meta = {},
                      .versions = BytesView(versions)};
    const char* from = "10.0.0.2:7946";
    bool is_proof = false;
    SECTION("as it is") { is_proof = true; }
    SECTION("about another node") { alive.node = "n5"; }
    SECTION("at another address") { alive.address = BytesView(other_ip); }
    SECTION("through a sidecar") {
        from = "127.0.0.6:40000";
        is_proof = true;
    }
    Joiner joiner;
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer());
    joiner.peer_ends();
    joiner.peer_acks(alive, from);
    CHECK((joiner.finished && joiner.finished->join.joined == 1) == is_proof);
    CHECK(joiner.dialed.size() == (is_proof ? 1U : 2U));
}

TEST_CASE("a join ends at once if the answer already lists the node correctly") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    const Record own;
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.finished);
    CHECK(joiner.finished->join.joined == 1);
    CHECK(joiner.dialed.size() == 1);
}

TEST_CASE("an answer from another member's address is never taken for the node's own") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    joiner.somebody_dials();
    const Record own;
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.finished);
    CHECK(joiner.finished->join.joined == 1);
    CHECK(joiner.dialed.size() == 1);
}

TEST_CASE("an answer that may be the node's own is followed by a ping that only the node itself answers") {
    Joiner joiner({"10.0.0.77:7946"});
    joiner.peer_takes_the_call();
    joiner.somebody_dials();
    const Record own;
    joiner.peer_answers(state_of_peer(&own));
    CHECK_FALSE(joiner.finished);
    joiner.peer_ends();
    joiner.peer_takes_the_call();
    CHECK(std::get<wire::Ping>(*wire::decode_stream_message(joiner.written, {})).node == "n0");
    SECTION("it was the node itself") {
        joiner.peer_answers(wire::Ack{.seq_no = 1, .payload = {}});
        REQUIRE(joiner.finished);
        CHECK(joiner.finished->join.failures().at(0).error.code == Errc::own_address);
    }
    SECTION("it was another node") {
        joiner.peer_ends();
        REQUIRE(joiner.finished);
        CHECK(joiner.finished->join.joined == 1);
    }
    SECTION("it was another node, which answered something else") {
        joiner.somebody_dials();
        joiner.peer_answers(state_of_peer(&own));
        REQUIRE(joiner.finished);
        CHECK(joiner.finished->join.joined == 1);
    }
    CHECK(joiner.dialed.size() == 2);
}

TEST_CASE("a join that reaches another kind of server says so, with or without an encryption key") {
    const bool has_key = GENERATE(false, true);
    Joiner joiner({"10.0.0.2:7946"}, 0s, [&](endpoint::EndpointConfig& config) {
        if (has_key) config.frame.keyring = *Keyring::create(Bytes(16, 1));
    });
    joiner.peer_takes_the_call();
    joiner.peer_says(as_bytes("HTTP/1.1 400 Bad Request\r\n\r\n"));
    REQUIRE(joiner.finished);
    const Error error = joiner.finished->join.failures().at(0).error;
    CHECK(error.code == Errc::unknown_message_type);
    CHECK(error.message() == "not a memberlist node (its answer began with byte 72); check the port");
}

TEST_CASE("a join through a load balancer is refused only once gossip has had its time") {
    const Duration timeout = GENERATE(0s, 1s);
    Joiner joiner({"10.9.9.9:7946"}, timeout, [](auto& config) { config.swim.gossip_interval = 200ms; });
    wire::PushPull without_us = state_of_peer();
    without_us.nodes.push_back(without_us.nodes.front());
    without_us.nodes.back().name = "n2";
    std::size_t answered = 0;
    const auto answer_for = [&](Duration time, const wire::PushPull& state) {
        for (; time > 0s; time -= 10ms, joiner.wait(10ms)) {
            if (answered == joiner.dialed.size()) continue;
            ++answered;
            joiner.peer_takes_the_call();
            joiner.peer_answers(state);
            joiner.peer_ends();
        }
    };
    answer_for(500ms, without_us);
    REQUIRE_FALSE(joiner.finished);
    const Record own;
    bool is_refused = false;
    SECTION("a later check lists us") { answer_for(200ms, state_of_peer(&own)); }
    SECTION("the next one reaches a backend that is down") {
        joiner.wait(200ms);
        joiner.peer_resets();
        ++answered;
        REQUIRE_FALSE(joiner.finished);
        answer_for(100ms, state_of_peer(&own));
    }
    SECTION("none does, but no packets arrive") { answer_for(3s, without_us); }
    SECTION("none does, although packets arrive") {
        joiner.pinged = 1;
        joiner.peer_acks();
        answer_for(3s, without_us);
        is_refused = timeout == 0s;
    }
    REQUIRE(joiner.finished);
    CHECK(joiner.finished->join.joined == (is_refused ? 0 : 1));
    CHECK(joiner.finished->join.failures().size() == (is_refused ? 1 : 0));
    CHECK(answered <= 6);
}

TEST_CASE("the members of a large cluster take turns to check a seed behind a load balancer") {
    Joiner joiner({"10.0.0.2:7946"}, 0s, [](endpoint::EndpointConfig& config) {
        config.seeds = {"10.9.9.9:7946"};
        config.seed_rejoin_interval = 10s;
        config.swim.probe_interval = config.swim.push_pull_interval = 0s;
    });
    const Record own;
    wire::PushPull state = state_of_peer(&own);
    std::vector<std::string> names;
    for (int i = 0; i < 78; ++i) names.push_back("member-" + std::to_string(i));
    const wire::PushNodeState peer = state_of_peer().nodes.front();
    for (const std::string& name : names) state.nodes.emplace_back(peer).name = name;

    std::size_t answered = 0;
    for (int second = 0; second < 2'000; ++second) {
        if (answered < joiner.dialed.size()) {
            ++answered;
            joiner.peer_takes_the_call();
            joiner.peer_answers(state);
        }
        joiner.wait(1s);
    }
    // Eight of the 80 members check in each of the 200 intervals.
    CHECK(answered >= 10);
    CHECK(answered <= 40);
}

TEST_CASE("a seed behind a load balancer is reported only if it leads to a node that did not list us") {
    // The members advertise other addresses, so this one never looks like that of a member.
    Joiner joiner({"10.0.0.2:7946"}, 0s, [](endpoint::EndpointConfig& config) {
        config.seeds = {"10.9.9.9:7946"};
        config.seed_rejoin_interval = 5min;
    });
    const Record own;
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.finished);

    joiner.wait(5s);
    REQUIRE(joiner.dialed.size() == 2);
    joiner.peer_takes_the_call();
    SECTION("it lists us already") {}
    SECTION("it does, but may have been ourselves") {
        joiner.somebody_dials();
        joiner.peer_answers(state_of_peer(&own));
        joiner.peer_ends();
        REQUIRE(joiner.dialed.size() == 3);
        joiner.peer_takes_the_call();
    }
    joiner.peer_answers(state_of_peer(&own));
    CHECK(joiner.in_background.empty());

    const std::size_t dialed = joiner.dialed.size();
    joiner.wait(8s);
    REQUIRE(joiner.dialed.size() == dialed + 1);
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer());
    joiner.peer_ends();
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.in_background.size() == 1);
    CHECK(joiner.in_background[0].summary.joined == 1);
}

TEST_CASE("a peer that lists us as dead or left gets a second join with a higher incarnation, then a look") {
    const NodeState gone = GENERATE(NodeState::dead, NodeState::left);
    Joiner joiner;
    joiner.peer_takes_the_call();
    CHECK(joiner.said_incarnation() == 1);
    const Record stale{.state = gone, .incarnation = 4};
    joiner.peer_answers(state_of_peer(&stale));
    joiner.peer_ends();
    joiner.peer_takes_the_call();
    CHECK(joiner.said().join);
    CHECK(joiner.said_incarnation() > 4);
    joiner.peer_answers(state_of_peer(&stale));  // written before the merge
    joiner.peer_ends();
    joiner.peer_takes_the_call();
    CHECK(joiner.said().nodes.empty());
    SECTION("it has taken it") {
        const Record back{.state = NodeState::alive, .incarnation = 5};
        joiner.peer_answers(state_of_peer(&back));
        REQUIRE(joiner.finished);
        CHECK(joiner.finished->join.joined == 1);
    }
    SECTION("it has not") {
        joiner.peer_answers(state_of_peer(&stale));
        REQUIRE(joiner.finished);
        CHECK(joiner.finished->join.failures().at(0).error.code == Errc::join_refused);
    }
    CHECK(joiner.dialed.size() == 3);  // and no more, whatever the peer says
}

TEST_CASE("a look confirms the join if it lists the node at its address as alive or suspect") {
    Joiner joiner;
    joiner.peer_takes_the_call();
    joiner.peer_answers(state_of_peer());
    joiner.peer_ends();
    joiner.peer_acks();
    joiner.peer_takes_the_call();
    const auto verdict = [&](const Record& own) {
        joiner.peer_answers(state_of_peer(&own));
        REQUIRE(joiner.finished);
        return joiner.finished->join.joined == 1;
    };
    SECTION("suspect") { CHECK(verdict({.state = NodeState::suspect})); }
    SECTION("dead") { CHECK_FALSE(verdict({.state = NodeState::dead})); }
    SECTION("left") { CHECK_FALSE(verdict({.state = NodeState::left})); }
    SECTION("elsewhere") { CHECK_FALSE(verdict({.address = {10, 0, 0, 9}})); }
    SECTION("at the same address in its long form") {
        CHECK(verdict({.address = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 1}}));
    }
}

TEST_CASE("seeds with the same address are dialed once, and each reports the result") {
    Joiner joiner({"10.0.0.2:7946", "n1/10.0.0.2", "[::ffff:10.0.0.2]:7946", "10.0.0.2"});
    CHECK(joiner.dialed.size() == 1);
    joiner.peer_takes_the_call();
    const Record own;
    joiner.peer_answers(state_of_peer(&own));
    REQUIRE(joiner.finished);
    CHECK(joiner.finished->join.joined == 1);
    for (const SeedOutcome& outcome : joiner.finished->join.seeds) CHECK(outcome.joined.size() == 1);
}

TEST_CASE("at its deadline a join closes its streams and stops its name lookups") {
    Joiner joiner({"10.0.0.2", "10.0.0.3", "seeds.test"}, 1s);
    REQUIRE(joiner.dialed.size() == 2);
    SECTION("while it dials") {}
    SECTION("while it waits for the peer to merge") {
        joiner.peer_takes_the_call();
        joiner.peer_answers(state_of_peer());
    }
    joiner.wait(1s);
    REQUIRE(joiner.finished);
    CHECK(joiner.aborted == joiner.dialed);
    CHECK(joiner.lookups_forgotten == 1);
    joiner.peer_resets();  // too late to have an effect
    CHECK(joiner.dialed.size() == 2);
}

TEST_CASE("a join dials a few addresses at a time, and the next one when one has failed") {
    std::vector<std::string> seeds;
    for (int i = 1; i <= 20; ++i) seeds.push_back("10.0.1." + std::to_string(i));
    Joiner joiner(seeds);
    CHECK(joiner.dialed.size() == 8);
    joiner.peer_resets();
    CHECK(joiner.dialed.size() == 9);
}
