// Config::relay and Memberlist::mute_topics() on the in-memory network.
#include <set>

#include "memberlist/broadcast_queue.hpp"
#include "messaging/topic_envelope.hpp"
#include "support/catch.hpp"
#include "support/metrics_recorder.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test {
namespace {

using namespace std::chrono_literals;

// Gossips like Alertmanager: it sends a message three times, and repeats one that is news.
struct GoLikeApplication final : Delegate {
    BroadcastQueue queue{3};
    std::set<std::string> known;

    void learn(const std::string& text) {
        if (known.insert(text).second) queue.queue_unique(as_bytes(text)).value();
    }
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return queue.take(overhead, limit, 8);
    }
};

struct RelayCluster {
    testing::Network network;
    std::vector<Memberlist> nodes;

    Memberlist add(Config config) {
        config.name = std::to_string(nodes.size());
        nodes.push_back(network.create(std::move(config)).value());
        if (nodes.size() > 1) REQUIRE(nodes.back().join({"0"}));
        network.run_for(5s);
        return nodes.back();
    }
    std::shared_ptr<GoLikeApplication> add_go_like() {
        auto application = std::make_shared<GoLikeApplication>();
        Config config = named("");
        config.delegate = application;
        config.on_event = [application](const Event& event) {
            if (const auto* message = std::get_if<UserMessage>(&event))
                application->learn(std::string(as_text(message->payload)));
        };
        add(config);
        return application;
    }
    std::uint64_t received() const {
        std::uint64_t sum = 0;
        for (const Memberlist& node : nodes) sum += node.stats().user_messages_received;
        return sum;
    }
};

Config relaying() {
    Config config = named("");
    config.relay = [](BytesView /*message*/) { return true; };
    return config;
}

// Of 100 messages between two applications, with six other members.
int late_messages(const Config& others) {
    RelayCluster cluster;
    const auto source = cluster.add_go_like();
    const auto target = cluster.add_go_like();
    for (int i = 0; i < 6; ++i) cluster.add(others);
    int late = 0;
    for (int i = 0; i < 100; ++i) {
        source->learn(std::to_string(i));
        cluster.network.run_for(1500ms);
        late += target->known.contains(std::to_string(i)) ? 0 : 1;
    }
    return late;
}

TEST_CASE("members swallow an application's gossip unless they relay it", "[relay]") {
    CHECK(late_messages(named("")) > 30);
    CHECK(late_messages(relaying()) == 0);
}

TEST_CASE("relays pass a message on once, and then fall silent", "[relay]") {
    RelayCluster cluster;
    for (int i = 0; i < 6; ++i) cluster.add(relaying());
    REQUIRE(cluster.nodes[0].send_best_effort(cluster.nodes[1].local_node(), as_bytes("x")));
    cluster.network.run_for(10min);
    CHECK(cluster.received() == 1 + 6 * 8);
    for (const Memberlist& node : cluster.nodes) CHECK(node.stats().relayed_messages == 1);
}

TEST_CASE("relays with too little memory do not loop, and count what they drop", "[relay]") {
    RelayCluster cluster;
    const auto sink = std::make_shared<MetricsRecorder>();
    Config config = relaying();
    config.limits.broadcasts = 16;
    for (int i = 0; i < 5; ++i) cluster.add(config);
    config.metrics = sink;
    const Memberlist last = cluster.add(config);
    for (std::size_t i = 0; i < 120; ++i) {
        const Node to = cluster.nodes[1 + i % 5].local_node();
        REQUIRE(cluster.nodes[0].send_best_effort(to, as_bytes(std::to_string(i))));
    }
    cluster.network.run_for(15s);
    const std::uint64_t received = cluster.received();
    cluster.network.run_for(10min);
    CHECK(cluster.received() == received);
    CHECK(last.stats().relayed_messages == 16);
    CHECK(last.stats().relayed_messages_dropped >= 8);
    CHECK(sink->counted("memberlist.relay.messages") == 16);
    CHECK(sink->counted("memberlist.relay.dropped") ==
          static_cast<double>(last.stats().relayed_messages_dropped));
}

TEST_CASE("messages on streams and on topics are not offered for relaying", "[relay]") {
    RelayCluster cluster;
    std::vector<std::string> offered;
    Config config = named("");
    config.relay = [&offered](BytesView message) {
        offered.emplace_back(as_text(message));
        return false;
    };
    Memberlist sender = cluster.add(named(""));
    const Memberlist relay = cluster.add(config);
    REQUIRE(sender.send_reliable(relay.local_node(), as_bytes("stream")));
    REQUIRE(sender.broadcast("news", "topic"));
    REQUIRE(sender.send_best_effort(relay.local_node(), as_bytes("packet")));
    cluster.network.run_for(5s);
    CHECK(offered == std::vector<std::string>{"packet"});
    CHECK(relay.stats().relayed_messages == 0);
}

TEST_CASE("a node without topics relays their messages like any other", "[relay]") {
    RelayCluster cluster;
    Config config = relaying();
    config.topics = false;
    Memberlist sender = cluster.add(named(""));
    const Memberlist relay = cluster.add(config);
    const Bytes message = messaging::encode_topic_envelope(
        {.topic = "news", .sender = "0", .number = 1, .key = {}, .payload = {}});
    REQUIRE(sender.send_best_effort(relay.local_node(), message));
    cluster.network.run_for(5s);
    CHECK(relay.stats().relayed_messages == 1);
}

TEST_CASE("a node with muted topics still receives, but sends nothing on them", "[relay]") {
    RelayCluster cluster;
    Memberlist muted = cluster.add(named(""));
    int heard = 0;
    muted.on_message("news", [&heard](const TopicMessage& /*message*/) { ++heard; });
    REQUIRE(muted.broadcast("news", "queued before"));
    muted.mute_topics();
    Memberlist other = cluster.add(named(""));
    CHECK(muted.broadcast("news", "x").error().code == Errc::invalid_argument);
    CHECK(muted.send("1", "news", "x").error().code == Errc::invalid_argument);
    REQUIRE(other.broadcast("news", "x"));
    cluster.network.run_for(5s);
    CHECK(heard == 1);
    CHECK(other.stats().user_messages_received == 0);
}

}  // namespace
}  // namespace memberlist::test
