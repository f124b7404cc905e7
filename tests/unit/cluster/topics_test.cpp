// Messages, raw and on topics, through the public API on the in-memory network.
#include "messaging/topic_envelope.hpp"

#include <set>

#include "support/catch.hpp"
#include "support/metrics_recorder.hpp"
#include "unit/cluster/virtual_cluster.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;
using testing::Network;

namespace {

// Collects the calls of a node's handler for all topics.
struct Inbox {
    std::vector<TopicMessage> messages;

    explicit Inbox(Memberlist& node) {
        node.on_message({}, [this](const TopicMessage& message) { messages.push_back(message); });
    }
    Inbox(const Inbox&) = delete;
    Inbox& operator=(const Inbox&) = delete;
    std::vector<std::string> texts() const {
        std::vector<std::string> texts;
        for (const TopicMessage& message : messages) texts.emplace_back(as_text(message.payload));
        return texts;
    }
};

using Texts = std::vector<std::string>;

std::uint64_t drops(const Memberlist& node, std::string_view reason) {
    for (const DropCount& drop : node.stats().drops) {
        if (drop.reason == reason) return drop.count;
    }
    return 0;
}

// The number that a broadcast would get now.
std::uint64_t number_of_now(const Network& network) {
    const auto now = network.time_of_day().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

constexpr std::uint64_t hour = 3'600'000'000;

// A message sent by `from` to `to` under the name of `sender`. Without a number it is not a
// broadcast.
struct Forged {
    std::string_view sender;
    std::optional<std::uint64_t> number;
    std::string_view text;
    std::string_view key = {};
};
void forge(Memberlist& from, const Memberlist& to, const Forged& forged) {
    const Bytes payload = to_bytes(forged.text);
    const messaging::TopicEnvelope envelope{.topic = "news",
                                            .sender = forged.sender,
                                            .number = forged.number,
                                            .key = forged.key,
                                            .payload = payload};
    REQUIRE(from.send_best_effort(to.local_node(), messaging::encode_topic_envelope(envelope)));
}

}  // namespace

TEST_CASE("a broadcast replaces only a queued one of the same node, topic and key") {
    Network network;
    auto nodes = cluster(network, 3);
    const Inbox inbox(nodes[1]);
    REQUIRE(nodes[0].broadcast("news", as_bytes("load 1"), "load"));
    REQUIRE(nodes[0].broadcast("news", as_bytes("disk 1"), "disk"));
    REQUIRE(nodes[0].broadcast("news", as_bytes("no key")));
    REQUIRE(nodes[0].broadcast("weather", as_bytes("load of another topic"), "load"));
    REQUIRE(nodes[2].broadcast("news", as_bytes("load of another node"), "load"));
    REQUIRE(nodes[0].broadcast("news", as_bytes("load 2"), "load"));
    CHECK(nodes[0].stats().queued_topic_broadcasts == 4);
    network.run_for(10s);
    Texts heard = inbox.texts();
    std::sort(heard.begin(), heard.end());
    CHECK(heard == Texts{"disk 1", "load 2", "load of another node", "load of another topic", "no key"});
    CHECK(nodes[0].stats().queued_topic_broadcasts == 0);
    CHECK(nodes[0].stats().topic_broadcasts_dropped == 0);
}

TEST_CASE("a broadcast is not heard after a later one under its key, and is counted as stale") {
    Network network;
    auto nodes = cluster(network, 2);
    const Inbox inbox(nodes[0]);
    const std::uint64_t now = number_of_now(network);
    forge(nodes[1], nodes[0], {"n1", now + 1, "later", "load"});
    forge(nodes[1], nodes[0], {"n1", now, "earlier", "load"});
    // a copy, as gossip often delivers
    forge(nodes[1], nodes[0], {"n1", now + 1, "later", "load"});
    network.run_for(1s);
    CHECK(inbox.texts() == Texts{"later"});
    CHECK(drops(nodes[0], "stale_broadcast") == 1);
}

TEST_CASE("a number from more than a day ahead is dropped, counted and silences nobody") {
    Network network;
    auto nodes = cluster(network, 2);
    const Inbox inbox(nodes[0]);
    forge(nodes[1], nodes[0], {"n1", ~std::uint64_t{0}, "from the end of time"});
    forge(nodes[1], nodes[0], {"n1", number_of_now(network) + 25 * hour, "from the day after tomorrow"});
    network.run_for(1s);
    CHECK(inbox.texts().empty());
    CHECK(drops(nodes[0], "future_broadcast") == 2);
    REQUIRE(nodes[1].broadcast("news", as_bytes("from today")));
    network.run_for(5s);
    CHECK(inbox.texts() == Texts{"from today"});
    forge(nodes[1], nodes[0], {"n1", number_of_now(network) + 23 * hour, "from a clock that is fast"});
    network.run_for(1s);
    CHECK(inbox.texts() == Texts{"from today", "from a clock that is fast"});
}

TEST_CASE("a member that drops a broadcast as old tells the sender, whose next ones it receives") {
    Network network;
    auto nodes = cluster(network, 2);
    REQUIRE(nodes[1].broadcast("news", "first"));  // with this one, it asks for its numbers
    network.run_for(5s);
    const Inbox inbox(nodes[0]);
    forge(nodes[1], nodes[0], {"n1", number_of_now(network) + 3 * hour, "of a fast clock"});
    network.run_for(1s);
    REQUIRE(nodes[1].broadcast("news", "dropped"));
    network.run_for(2s);
    CHECK(drops(nodes[0], "stale_broadcast") > 0);
    REQUIRE(nodes[1].broadcast("news", "received"));
    network.run_for(2s);
    CHECK(inbox.texts() == Texts{"of a fast clock", "received"});
}

TEST_CASE("a forged answer with a number far ahead does not silence a member") {
    Network network;
    auto nodes = cluster(network, 2);
    const Inbox inbox(nodes[0]);
    REQUIRE(nodes[1].broadcast("news", "first"));
    network.run_for(5s);
    const Bytes forged = messaging::encode_number_message({.sender = "n0", .highest = ~std::uint64_t{0} - 1});
    REQUIRE(nodes[0].send_best_effort(nodes[1].local_node(), forged));
    network.run_for(1s);
    REQUIRE(nodes[1].broadcast("news", "second"));
    network.run_for(5s);
    CHECK(inbox.texts() == Texts{"first", "second"});
}

TEST_CASE("a member silenced by a forged number is heard again after it has left or failed and returned") {
    constexpr std::uint64_t too_far = 13 * hour;  // for the member to continue from there
    Network network;
    auto nodes = cluster(network, 2);
    // With this one it asks for its numbers. It will not ask again as long as it stays.
    REQUIRE(nodes[1].broadcast("news", as_bytes("first")));
    network.run_for(5s);
    const Inbox inbox(nodes[0]);
    forge(nodes[1], nodes[0], {"n1", number_of_now(network) + too_far, "forged", "load"});
    network.run_for(1s);
    REQUIRE(inbox.texts() == Texts{"forged"});
    REQUIRE(nodes[1].broadcast("news", as_bytes("unheard")));
    network.run_for(5s);
    CHECK(inbox.texts() == Texts{"forged"});
    CHECK(drops(nodes[0], "stale_broadcast") > 0);

    REQUIRE(nodes[1].leave(5s));
    REQUIRE(network.run_until([&] { return nodes[0].member_count() == 1; }, 5s));
    REQUIRE(nodes[1].join({"n0"}));
    REQUIRE(nodes[1].broadcast("news", as_bytes("after a leave"), "load"));
    network.run_for(5s);
    CHECK(inbox.texts() == Texts{"forged", "after a leave"});

    forge(nodes[1], nodes[0], {"n1", number_of_now(network) + too_far, "forged again"});
    network.run_for(1s);
    network.partition({"n1"});
    REQUIRE(network.run_until([&] { return nodes[0].member_count() == 1; }, 1min));
    network.heal();
    REQUIRE(nodes[1].join({"n0"}));
    REQUIRE(nodes[1].broadcast("news", as_bytes("after a failure")));
    network.run_for(5s);
    CHECK(inbox.texts() == Texts{"forged", "after a leave", "forged again", "after a failure"});
}

TEST_CASE("a message says what its sender is known by: its address, only its name, or a relay") {
    Network network;
    auto nodes = cluster(network, 3);
    const Inbox inbox(nodes[0]);
    const std::uint64_t now = number_of_now(network);
    REQUIRE(nodes[1].send("n0", "news", as_bytes("true")));
    forge(nodes[2], nodes[0], {"n1", {}, "in its name, from elsewhere"});
    forge(nodes[1], nodes[0], {"n1", now, "to all, from itself"});
    forge(nodes[2], nodes[0], {"n1", now + 1, "to all, from elsewhere"});
    forge(nodes[2], nodes[0], {"outsider", {}, "of nobody that we know"});
    network.run_for(1s);
    REQUIRE(inbox.texts() ==
            Texts{"true", "in its name, from elsewhere", "to all, from itself", "to all, from elsewhere"});
    for (const TopicMessage& message : inbox.messages) CHECK(message.sender.name == "n1");
    CHECK(inbox.messages[0].evidence == SenderEvidence::address);
    CHECK(inbox.messages[1].evidence == SenderEvidence::name);
    CHECK(inbox.messages[2].evidence == SenderEvidence::address);
    CHECK(inbox.messages[3].evidence == SenderEvidence::relayed);
    network.run_for(2s);  // it might have been a new member
    CHECK(drops(nodes[0], "unknown_sender") == 1);
}

TEST_CASE("a message from a node that has just joined waits until gossip has announced the node") {
    Network network;
    auto nodes = cluster(network, 10);
    std::set<std::string> received;
    for (Memberlist& node : nodes)
        node.on_message("hello", [&, name = node.local_node().name](const TopicMessage& message) {
            if (message.sender.name == "late") received.insert(name);
        });
    Memberlist late = create(network, "late");
    REQUIRE(late.join("n0"));
    for (Memberlist& node : nodes) REQUIRE(late.send(node.local_node().name, "hello", "from late"));
    network.run_for(2s);
    CHECK(received.size() == nodes.size());
}

TEST_CASE("a broadcast of a node that left is not delivered again when the node returns at once") {
    Network network;
    auto nodes = cluster(network, 2);
    const Inbox inbox(nodes[0]);
    const Forged news{"n1", number_of_now(network), "news"};
    forge(nodes[1], nodes[0], news);
    network.run_for(10ms);
    REQUIRE(nodes[1].leave());
    forge(nodes[1], nodes[0], news);  // a copy that was still on its way
    network.run_for(10ms);
    REQUIRE(nodes[1].join({"n0"}));
    network.run_for(3s);
    CHECK(inbox.texts() == Texts{"news"});
}

TEST_CASE("a node that has left sends nothing on topics, and says so") {
    Network network;
    auto nodes = cluster(network, 2);
    REQUIRE(nodes[0].leave());
    CHECK(nodes[0].send("n1", "news", "late").error().code == Errc::shutting_down);
    CHECK(nodes[0].broadcast("news", "late").error().message() == "this node has left the cluster");
}

TEST_CASE("a timeout below zero is refused whatever way the message would have gone, and nothing is sent") {
    Network network;
    auto nodes = cluster(network, 2);
    for (const SendMode mode : {SendMode::packet, SendMode::stream, SendMode::automatic}) {
        CHECK(nodes[0].send("n1", "news", {}, mode, -1ns).error().code == Errc::invalid_argument);
        std::optional<std::error_code> ended;
        nodes[0].start_send("n1", "news", {}, mode, -1ns, [&](std::error_code error) { ended = error; });
        REQUIRE(network.run_until([&] { return ended.has_value(); }, 1s));
        CHECK(*ended == Errc::invalid_argument);
    }
    CHECK(nodes[0].stats().user_messages_sent == 0);
}

TEST_CASE("sending to a node that is not a member yet, or no longer, fails with unknown_node") {
    Network network;
    auto nodes = cluster(network, 2);
    CHECK(nodes[0].send("n7", "news", {}).error().code == Errc::unknown_node);
    CHECK(nodes[0].send("n1", "news", {}).error().code == Errc::unhandled_topic);
    nodes[1].shutdown();
    REQUIRE(network.run_until([&] { return nodes[0].member_count() == 1; }, 1min));
    for (const SendMode mode : {SendMode::packet, SendMode::stream, SendMode::automatic})
        CHECK(nodes[0].send("n1", "news", {}, mode).error().code == Errc::unknown_node);
    CHECK(nodes[0].stats().user_messages_sent == 1);
}

TEST_CASE("a message too large for a packet fails or goes by stream, depending on the send mode") {
    Network network;
    auto nodes = cluster(network, 2);
    const Inbox inbox(nodes[1]);
    const std::string large(70'000, 'L');
    const std::uint64_t dialed = nodes[0].stats().streams_dialed;
    CHECK(nodes[0].send("n1", "news", as_bytes(large), SendMode::packet).error().code ==
          Errc::message_too_large);
    network.run_for(1s);
    CHECK(inbox.texts().empty());
    CHECK(nodes[0].stats().streams_dialed == dialed);
    CHECK(nodes[0].send("n1", "news", as_bytes(large), SendMode::stream));
    CHECK(nodes[0].stats().streams_dialed == dialed + 1);
    CHECK(nodes[0].send("n1", "news", as_bytes(large)));
    CHECK(nodes[0].stats().streams_dialed == dialed + 1);
    CHECK(nodes[0].send("n1", "news", as_bytes("small")));
    CHECK(nodes[0].stats().streams_dialed == dialed + 1);
    network.run_for(1s);
    std::vector<std::size_t> sizes;
    for (const TopicMessage& message : inbox.messages) sizes.push_back(message.payload.size());
    std::sort(sizes.begin(), sizes.end());
    CHECK(sizes == std::vector<std::size_t>{5, 70'000, 70'000});
}

TEST_CASE("messages that are refused are not counted as sent") {
    Network network;
    Config config = named("a");
    config.require_node_names = true;
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    const Bytes huge(21 * 1024 * 1024);
    Node nameless = b.local_node();
    nameless.name.clear();
    CHECK(a.send_reliable(b.local_node(), huge).error().code == Errc::message_too_large);
    CHECK(a.send_best_effort(b.local_node(), huge).error().code == Errc::message_too_large);
    CHECK(a.send_reliable(nameless, as_bytes("x")).error().code == Errc::invalid_argument);
    CHECK(a.send_best_effort(nameless, as_bytes("x")).error().code == Errc::invalid_argument);
    CHECK(a.send("a", "news", huge, SendMode::stream).error().code == Errc::message_too_large);
    CHECK(a.send_reliable(b.local_node(), as_bytes("x"), -1s).error().code == Errc::invalid_argument);
    CHECK(a.stats().user_messages_sent == 0);
    CHECK(a.send_reliable(b.local_node(), as_bytes("by stream")));
    CHECK(a.send_best_effort(b.local_node(), as_bytes("by packet")));
    CHECK(a.stats().user_messages_sent == 2);
    network.run_for(1s);
    CHECK(b.stats().user_messages_received == 2);
}

TEST_CASE("a raw message that begins like an envelope is dropped as malformed") {
    Network network;
    std::vector<std::string> raw;
    Config config = named("a");
    config.on_event = [&](const Event& event) {
        if (const auto* message = std::get_if<UserMessage>(&event))
            raw.emplace_back(as_text(message->payload));
    };
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.send_best_effort(a.local_node(), as_bytes("\x89MLT, by chance")));
    REQUIRE(b.send_reliable(a.local_node(), as_bytes("\x89MLT, by chance")));
    REQUIRE(b.send_best_effort(a.local_node(), as_bytes(".\x89MLT")));
    network.run_for(1s);
    CHECK(raw == Texts{".\x89MLT"});
    CHECK(drops(a, "malformed_message") == 2);
}

TEST_CASE("a removed topic handler is released, and the handler for all topics takes over") {
    Network network;
    Memberlist a = create(network, "a");
    const Inbox others(a);
    auto witness = std::make_shared<int>(0);
    const std::weak_ptr<int> held = witness;
    int heard = 0;
    a.on_message("news", [&heard, witness = std::move(witness)](const TopicMessage&) { ++heard; });
    REQUIRE(a.send("a", "news", as_bytes("one")));
    network.run_for(1s);
    CHECK(heard == 1);
    CHECK_FALSE(held.expired());
    a.on_message("news", nullptr);
    a.on_message("never handled", nullptr);
    CHECK(held.expired());
    REQUIRE(a.send("a", "news", as_bytes("two")));
    network.run_for(1s);
    CHECK(others.texts() == Texts{"two"});
    a.on_message({}, nullptr);
    REQUIRE(a.post("a", "news", "three"));
    network.run_for(1s);
    CHECK(drops(a, "unhandled_topic") == 1);
}

TEST_CASE("a handler may take itself away while it runs") {
    Network network;
    Memberlist a = create(network, "a");
    std::string heard;
    a.on_message("news", [&a, &heard, note = std::string("still here")](const TopicMessage&) {
        a.on_message("news", nullptr);
        heard += note;
    });
    for (int i = 0; i < 2; ++i) REQUIRE(a.post("a", "news", {}));
    network.run_for(1s);
    CHECK(heard == "still here");
    CHECK(drops(a, "unhandled_topic") == 1);
}

TEST_CASE("stats and metrics both report queued and dropped topic broadcasts") {
    Network network;
    const auto sink = std::make_shared<MetricsRecorder>();
    Config config = named("a");
    config.metrics = sink;
    config.limits.broadcasts = 16;
    config.on_message["news"] = [](const TopicMessage&) {};
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join({"a"}));
    network.run_for(5s);
    for (int i = 0; i < 1'024; ++i) REQUIRE(a.broadcast("news", as_bytes("x")));
    CHECK(a.broadcast("news", "x").error().code == Errc::limit_exceeded);
    network.run_for(20min);
    for (std::uint64_t i = 0; i < 20; ++i) forge(b, a, {"b", number_of_now(network) + i, "x"});
    network.run_for(1ms);
    CHECK(a.stats().queued_topic_broadcasts == 16);
    CHECK(a.stats().topic_broadcasts_dropped == 4);
    CHECK(sink->gauges("memberlist.topics.queue").back() == 16);
    CHECK(sink->counted("memberlist.topics.dropped") == 4);
    CHECK(a.stats().broadcasts_dropped == 0);  // the core counts these
    network.run_for(1min);
    CHECK(a.stats().queued_topic_broadcasts == 0);
    CHECK(sink->gauges("memberlist.topics.queue").back() == 0);
    const auto reported = sink->gauges("memberlist.topics.queue").size();
    network.run_for(10s);
    // reported only when it changes
    CHECK(sink->gauges("memberlist.topics.queue").size() == reported);

    REQUIRE(b.post("a", "other", {}));
    forge(b, a, {"outsider", {}, "x"});
    forge(b, a, {"b", number_of_now(network) + 25 * hour, "x"});
    network.run_for(3s);
    for (const char* reason : {"unhandled_topic", "unknown_sender", "future_broadcast"}) {
        INFO(reason);
        CHECK(drops(a, reason) == 1);
        CHECK(sink->counted("memberlist.drops", std::string("reason=") + reason) == 1);
    }
}

TEST_CASE("a node with smaller packets hears a broadcast that it cannot pass on, and counts it") {
    Network network;
    Config config = named("a");
    config.udp_buffer_size = 576;
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join({"a"}));
    const Inbox inbox(a);
    REQUIRE(b.broadcast("news", Bytes(1'000, 'x')));
    network.run_for(5s);
    CHECK(inbox.messages.size() == 1);
    CHECK(a.stats().queued_topic_broadcasts == 0);
    CHECK(a.stats().topic_broadcasts_dropped == 1);
}

TEST_CASE("the same seed gives the same packets to the byte, the numbers of broadcasts on topics included") {
    const auto packets = [](std::uint64_t seed) {
        Network network(seed);
        network.set_quality({.jitter = 5ms, .loss = 0.1, .duplication = 0.1});
        std::vector<Bytes> sent;
        network.on_packet([&](const testing::Packet& packet) { sent.push_back(to_bytes(packet.bytes)); });
        auto nodes = cluster(network, 3);
        REQUIRE(nodes[0].broadcast("news", as_bytes("one"), "key"));
        network.run_for(5s);
        REQUIRE(nodes[1].broadcast("news", as_bytes("two")));
        network.run_for(5s);
        return sent;
    };
    const auto first = packets(7);
    CHECK(first.size() > 20);
    CHECK(first == packets(7));
    CHECK(first != packets(8));
}

TEST_CASE("topic broadcasts are numbered by the network's time of day, which starts at the same date") {
    for (int run = 0; run < 2; ++run) {
        Network network;
        const auto begin = network.time_of_day();
        CHECK((begin - network.now().time_since_epoch() ==
               std::chrono::sys_days{std::chrono::year{2024} / 1 / 1}));
        network.run_for(1h);
        CHECK((network.time_of_day() == begin + 1h));
        const std::uint64_t created = number_of_now(network);
        Config config = named("n0");
        config.compression = CompressionMethod::none;
        Memberlist n0 = *network.create(config);
        Memberlist n1 = create(network, "n1");
        REQUIRE(n1.join({"n0"}));

        const Bytes payload = to_bytes("text");
        const Bytes expected = messaging::encode_topic_envelope(
            {.topic = "news", .sender = "n0", .number = created + 1, .key = {}, .payload = payload});
        std::size_t sent = 0;
        network.on_packet([&](const testing::Packet& packet) {
            if (packet.from != n0.local_node().address) return;
            CHECK(packet.to == n1.local_node().address);
            if (as_text(packet.bytes).find(as_text(expected)) != std::string_view::npos) ++sent;
        });
        REQUIRE(n0.broadcast("news", payload));
        network.run_for(10s);
        CHECK(sent == 4);
        network.on_packet(nullptr);
        REQUIRE(n0.broadcast("news", payload));
        network.run_for(10s);
        CHECK(sent == 4);
    }
}

TEST_CASE("a node that only handles what others send adds no messages of its own") {
    Network network;
    Memberlist go = create(network, "go");
    Config config = named("watcher");
    config.compression = CompressionMethod::none;
    config.on_message[""] = [](const TopicMessage&) {};
    Memberlist watcher = *network.create(config);
    std::size_t topic_messages = 0;
    network.on_packet([&](const testing::Packet& packet) {
        topic_messages += as_text(packet.bytes).find("\x89MLT") != std::string_view::npos ? 1U : 0U;
    });
    REQUIRE(watcher.join("go"));
    network.run_for(10s);
    CHECK(topic_messages == 0);
    REQUIRE(watcher.broadcast("news", "text"));
    network.run_for(10s);
    CHECK(topic_messages != 0);
}

namespace {

// Three nodes. The others have received a broadcast of n2 that a clock three hours ahead had
// numbered, and n2 has ended since.
struct RestartedCluster {
    Network network;
    std::vector<Memberlist> nodes = cluster(network, 3);
    Inbox inbox{nodes[0]};

    RestartedCluster() {
        for (const std::size_t i : {0U, 1U})
            forge(nodes[1 - i], nodes[i], {"n2", number_of_now(network) + 3 * hour, "before"});
        network.run_for(1s);
        nodes[2].shutdown();
    }
    Memberlist restart(Config config = named("n2")) {
        config.advertise = nodes[2].bound_address();
        return *network.create(config);
    }
};

}  // namespace

TEST_CASE("broadcasts of a node whose clock is behind since its restart are received") {
    RestartedCluster others;
    Config config = named("n2");
    config.on_message["news"] = [](const TopicMessage&) {};  // so it asks as soon as it has joined
    const auto metrics = std::make_shared<MetricsRecorder>();
    config.metrics = metrics;
    std::size_t warnings = 0;
    config.log = [&](const LogRecord& record) {
        warnings += record.message.starts_with("our clock is behind") ? 1U : 0U;
    };
    Memberlist again = others.restart(config);
    REQUIRE(again.join("n0"));
    others.network.run_for(1s);
    REQUIRE(again.broadcast("news", "after"));
    others.network.run_for(1s);
    CHECK(others.inbox.texts() == Texts{"before", "after"});
    CHECK(warnings == 1);
    CHECK(metrics->counted("memberlist.topics.renumbered") == 1);
}

TEST_CASE("not even the first broadcasts after a restart with a clock that is behind are lost") {
    RestartedCluster others;
    Memberlist again = others.restart();
    SECTION("if the node has been a member for a while") {
        REQUIRE(again.join("n0"));
        others.network.run_for(10s);
    }
    SECTION("if the node has not joined yet") {}
    for (const char* text : {"one", "two", "three"}) REQUIRE(again.broadcast("news", text));
    REQUIRE(again.join("n0"));
    others.network.run_for(2s);
    Texts heard = others.inbox.texts();
    std::sort(heard.begin(), heard.end());
    CHECK(heard == Texts{"before", "one", "three", "two"});
    CHECK(others.nodes[1].stats().queued_topic_broadcasts == 0);
    CHECK(drops(others.nodes[0], "stale_broadcast") == 0);
}

TEST_CASE("a member that keeps asking for the number of its last broadcast gets one answer per second") {
    Network network;
    auto nodes = cluster(network, 2);
    network.run_for(10s);
    const SocketAddress asked = nodes[0].local_node().address;
    std::size_t sent = 0;
    network.on_packet([&](const testing::Packet& packet) { sent += packet.from == asked ? 1U : 0U; });
    const Bytes question = messaging::encode_number_message({.sender = "n1", .highest = {}});
    for (int i = 0; i < 500; ++i) REQUIRE(nodes[1].send_best_effort(nodes[0].local_node(), question));
    network.run_for(900ms);
    CHECK(sent >= 1);
    CHECK(sent < 20);  // its own pings and acks among them
}

TEST_CASE("broadcasts wait half a second at most for members that do not understand topics") {
    Network network;
    Config without_topics = named("go");
    without_topics.topics = false;
    Memberlist go = *network.create(without_topics);
    Config config = named("n1");
    config.compression = CompressionMethod::none;
    Memberlist node = *network.create(config);
    REQUIRE(node.join("go"));
    std::size_t sent = 0;
    network.on_packet([&](const testing::Packet& packet) {
        sent += as_text(packet.bytes).find("the text") != std::string_view::npos ? 1U : 0U;
    });
    REQUIRE(node.broadcast("news", "the text"));
    network.run_for(499ms);
    CHECK(sent == 0);
    network.run_for(501ms);
    CHECK(sent > 0);
}
