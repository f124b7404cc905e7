// A node without news sleeps through its rounds of gossip, and wakes for news.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::idle_test {
namespace {

using namespace std::chrono_literals;
using testing::Network;

struct Sleeper final : Delegate {
    std::vector<Bytes> broadcasts(std::size_t /*overhead*/, std::size_t /*limit*/) override {
        ++questions;
        return std::exchange(queued, {});
    }
    bool needs_gossip_rounds() override { return is_polled || !queued.empty(); }

    bool is_polled = false;
    int questions = 0;
    std::vector<Bytes> queued;
};

// Probes would carry the gossip, too.
Config without_probes(const std::string& name) {
    Config config = test::named(name);
    config.probe_interval = 1h;
    config.push_pull_interval = config.heal_interval = 0s;
    return config;
}

TEST_CASE("a delegate is asked in each round, unless it says that it has nothing") {
    Network network;
    const auto delegate = std::make_shared<Sleeper>();
    delegate->is_polled = GENERATE(true, false);
    Config config = without_probes("a");
    config.delegate = delegate;
    Memberlist node = network.create(config).value();
    Memberlist other = network.create(without_probes("b")).value();
    REQUIRE(other.join("a"));
    network.run_for(10s);
    delegate->questions = 0;
    network.run_for(10s);
    CHECK(delegate->questions == (delegate->is_polled ? 50 : 0));

    delegate->queued = {to_bytes("news")};
    if (!delegate->is_polled) node.wake_gossip();
    CHECK(network.run_until([&] { return other.stats().user_messages_received == 1; }, 210ms));
}

TEST_CASE("sleeping nodes send and pass on news within a round") {
    Network network;
    std::vector<Memberlist> nodes;
    for (const char* name : {"a", "b", "c"}) {
        nodes.push_back(network.create(without_probes(name)).value());
        if (nodes.size() > 1) REQUIRE(nodes.back().join("a"));
    }
    network.run_for(10s);
    network.set_quality("a", "c", {.loss = 1});
    int heard = 0;
    nodes[2].on_message("news", [&](const TopicMessage&) { ++heard; });
    REQUIRE(nodes[0].broadcast("news", "first"));  // which waits for its number
    network.run_for(10s);
    REQUIRE(nodes[0].broadcast("news", "second"));
    CHECK(network.run_until([&] { return heard == 2; }, 410ms));
    network.run_for(10s);
    nodes[0].start_set_metadata(to_bytes("new"), no_timeout, {});
    CHECK(network.run_until([&] { return !nodes[2].find_node("a").value_or(Node{}).meta.empty(); }, 410ms));
}

}  // namespace
}  // namespace memberlist::idle_test
