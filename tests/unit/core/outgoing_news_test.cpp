// Which news a node sends, in which order, and to whom.
#include "support/catch.hpp"
#include "support/log_recorder.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::outgoing_news_test {
namespace {

using wire::MessageType;

core::SwimConfig only_gossip() {
    core::SwimConfig config;
    config.probe_interval = config.push_pull_interval = config.heal_interval = 0s;
    return config;
}

// A node with another name or address than a SwimScript has. It knows n2.
struct CustomNode {
    CustomNode(const core::SwimConfig& config, const std::string& name, std::string_view address)
        : swim(config, {.name = name, .address = at(address), .versions = {}}, Rng(1), {}, budget.gossip,
               log.logger()) {
        swim.start(now, effects);
        const SocketAddress peer = SwimScript::address_of("n2");
        const auto versions = core::version_bytes({});
        swim.on_message(now, peer,
                        wire::Alive{.incarnation = 1,
                                    .node = "n2",
                                    .address = peer.ip.wire_bytes(),
                                    .port = peer.port,
                                    .meta = {},
                                    .versions = BytesView(versions)},
                        effects);
        effects.clear();
    }
    template <class T>
    std::vector<T> effects_of() {
        std::vector<T> found;
        for (const core::Effect& effect : effects.list()) {
            if (const T* one = std::get_if<T>(&effect)) found.push_back(*one);
        }
        return found;
    }

    TimePoint now{1000s};
    LogRecorder log;
    core::Effects effects;
    ScriptBudget budget;
    core::Swim swim;
};

// Puts one letter of `letters` into each packet.
struct Application final : Delegate {
    std::vector<Bytes> broadcasts(std::size_t, std::size_t) override {
        if (letters.empty()) return {};
        const Bytes message = to_bytes(std::string_view(letters).substr(0, 1));
        letters.erase(0, 1);
        return {message};
    }
    bool needs_gossip_rounds() override { return needs_rounds; }
    Bytes local_state(bool) override { return {1, 2, 3}; }

    std::string letters;
    bool needs_rounds = true;
};

// A converged cluster of forty.
struct Ring {
    Ring() {
        for (int i = 2; i <= 40; ++i) s.alive("n" + std::to_string(i));
        s.swim.drop_gossip();
        s.run_for(2s);
    }
    // Returns those of the letters that the successor gets in the next tick.
    std::string gossip(std::string_view letters) {
        application.letters = letters;
        s.sent.clear();
        s.run_for(200ms);
        core::Successor successor = s.swim.state().successor;
        const SocketAddress address = s.swim.state().members[successor.find().value()].address();
        std::string received;
        for (const Sent& sent : s.sent_of(MessageType::user)) {
            if (sent.to == address) received += as_text(sent.as<wire::UserData>().payload);
        }
        return received;
    }

    Application application;
    UpperLayer layer;
    SwimScript s{only_gossip(), {.delegate = &application}};
};

// Returns the types of the messages in the answer to a ping.
std::vector<MessageType> answer_to_ping(SwimScript& s) {
    s.sent.clear();
    s.message(wire::Ping{.seq_no = 1, .node = "self", .source = {}});
    std::vector<MessageType> types;
    for (const Sent& sent : s.sent) types.push_back(sent.type());
    return types;
}

TEST_CASE("a leave and its ping take two packets if a long name makes them too large for one") {
    const std::size_t name_bytes = GENERATE(100U, 500U);
    CustomNode node(only_gossip(), std::string(name_bytes, 'x'), "10.0.0.1:7946");
    node.swim.leave(node.now, OpId{1}, node.effects);
    CHECK(node.effects_of<core::SendPacket>().size() == (name_bytes == 500 ? 2U : 1U));
}

TEST_CASE("a node that has returned does not repeat its unconfirmed leave") {
    SwimScript s(only_gossip());
    s.alive("n2");
    s.swim.leave(s.now, OpId{1}, s.effects);
    s.swim.return_from_leave(s.now, s.effects);
    s.collect();
    s.sent.clear();
    s.run_for(1s);
    CHECK(s.sent_of(MessageType::dead).empty());
}

TEST_CASE("Serf's state goes with a leave even if leave_hands_over_state is off") {
    const bool is_under_serf = GENERATE(false, true);
    core::SwimConfig config = only_gossip();
    config.leave_hands_over_state = false;
    Application application;
    UpperLayer layer;
    SwimScript s(config, {.delegate = &application});
    if (is_under_serf)
        s.swim.attach_layer(
            s.now, {.layer = &layer, .policy = serf_policy, .reconnect_interval = 1h, .previous = {}});
    Bytes leave;
    s.swim.encode_leave(leave);
    const auto decoded = wire::decode_stream_message(leave, {});
    REQUIRE(decoded);
    CHECK(std::get<wire::PushPull>(*decoded).user_state.size() == (is_under_serf ? 3U : 0U));
}

TEST_CASE("our own leave goes before longer news, unless urgent_news_first is off") {
    core::SwimConfig config = only_gossip();
    config.urgent_news_first = GENERATE(false, true);
    SwimScript s(config);
    s.alive("n2");
    s.swim.leave(s.now, OpId{1}, s.effects);
    s.collect();
    CHECK(answer_to_ping(s).at(1) == (config.urgent_news_first ? MessageType::dead : MessageType::alive));
}

TEST_CASE("what the cluster knows already waits behind news that was sent more often") {
    core::BroadcastQueue queue({10});
    queue.add(TimePoint(1s), "n2", as_bytes("new"), core::Urgency::patient);
    queue.add(TimePoint(1s), "n3", as_bytes("old"), core::Urgency::old);
    std::vector<std::string> taken;
    for (int packet = 0; packet < 3; ++packet) {
        core::PacketRoom room{.bytes = 100, .part_overhead = 2, .parts = 1};
        queue.take(room, 2, [&](BytesView message) { taken.emplace_back(as_text(message)); });
        queue.end_packet();
    }
    CHECK(taken == std::vector<std::string>{"new", "new", "old"});
}

TEST_CASE("a member is adopted without gossip if news about ourselves fills the queue") {
    core::SwimConfig config = only_gossip();
    config.limits.broadcasts = 1;
    SwimScript s(config);
    s.alive("n2");
    CHECK(s.knows("n2"));
    REQUIRE(answer_to_ping(s) == std::vector{MessageType::ack, MessageType::alive});
    CHECK(s.sent[1].as<wire::Alive>().node == "self");
}

TEST_CASE("an ack whose payload fills the packet carries no gossip") {
    struct LargePayload final : PingDelegate {
        Bytes ack_payload() override { return Bytes(1'400); }
    } delegate;
    SwimScript s(only_gossip(), {.ping = &delegate});
    s.alive("n2");
    CHECK(answer_to_ping(s) == std::vector{MessageType::ack});
}

TEST_CASE("a node without peers delivers a message that it should pass on, and sends nothing") {
    const std::function<bool(TimePoint, std::uint64_t, BytesView)> pass_on = [](auto...) { return true; };
    SwimScript s(only_gossip(), {.on_user_packet = &pass_on});
    s.message(wire::UserData{as_bytes("large")});
    CHECK(s.events_of<UserMessage>().size() == 1);
    CHECK(s.sent.empty());
}

TEST_CASE("an idle tick does not ask an application that needs no gossip rounds") {
    Ring ring;
    ring.application.needs_rounds = false;
    ring.gossip("a");
    CHECK(ring.application.letters == "a");
}

TEST_CASE("the successor gets the same bytes again if gossip has run dry in between") {
    Ring ring;
    for (int i = 0; i < 5; ++i) CHECK(ring.gossip("a") == "a");
}

TEST_CASE("under Serf, a packet of repeats does not use up the successor's turn") {
    Ring ring;
    ring.s.swim.attach_layer(
        ring.s.now, {.layer = &ring.layer, .policy = serf_policy, .reconnect_interval = 1h, .previous = {}});
    ring.gossip("aaa");
    for (const std::string_view letters : {"aab", "bbc", "ccd"})
        CHECK(ring.gossip(letters).find(letters.back()) != std::string::npos);
}

TEST_CASE("the successors form one ring through all members") {
    const Ring ring;
    const core::MemberTable& members = ring.s.swim.state().members;
    std::string_view name = "self";
    for (std::size_t step = 1; step <= members.size(); ++step) {
        name = members[core::Successor(members, name).find().value()].name();
        CHECK((name == "self") == (step == members.size()));
    }
}

TEST_CASE("a newcomer displaces the successor only if it takes its place") {
    SwimScript s(only_gossip());
    std::optional<core::MemberId> before;
    for (int i = 2; i <= 20; ++i) {
        s.now += 2s;
        s.alive("n" + std::to_string(i));
        core::Successor successor = s.swim.state().successor;
        const auto after = successor.find();
        CHECK(successor.displaced(s.now) == (after == before ? std::nullopt : before));
        before = after;
    }
}

TEST_CASE("a node that advertises loopback to another host is warned after its first probe") {
    CustomNode node({}, "self", "127.0.0.1:7946");
    for (const TimePoint end = node.now + 3s; node.now <= end; node.now += 50ms) {
        node.swim.on_deadline(node.now, node.effects);
        for (const auto& ping : node.effects_of<core::StartStreamPing>())
            node.swim.on_stream_ack(node.now, ping.to, ping.seq_no, node.effects);
        node.effects.clear();
    }
    CHECK(std::ranges::any_of(node.log.lines, [](const std::string& line) {
        return line.find("n2 does not reach this node at 127.0.0.1:7946") != std::string::npos;
    }));
}

TEST_CASE("a node without peers does not blame a firewall when nobody connects") {
    core::SwimConfig config = only_gossip();
    config.gossip_interval = 0s;
    config.push_pull_interval = 30s;
    LogRecorder log;
    SwimScript s(config, {}, 1, log.logger());
    s.run_for(15min);
    CHECK(log.lines.empty());
}

TEST_CASE("in a cluster of two, a random pick never misses the only peer") {
    SwimScript s;
    s.alive("n2");
    const core::MemberTable& members = s.swim.state().members;
    const auto is_peer = [](const core::Member& member) { return member.name() == "n2"; };
    Rng rng(1);
    std::vector<core::MemberId> picked;
    for (int i = 0; i < 500; ++i) {
        core::pick_random(members, members.live(), 1, rng, is_peer, picked);
        REQUIRE(picked.size() == 1);
    }
}

}  // namespace
}  // namespace memberlist::test::outgoing_news_test
