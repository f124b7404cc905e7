// The names, kinds and labels that a MetricsSink receives. programs.py checks those for Prometheus.
#include <fstream>
#include <set>

#include "memberlist/testing.hpp"
#include "released/types.hpp"
#include "support/catch.hpp"

namespace memberlist::released {

namespace {

struct SeenMetrics final : MetricsSink {
    void counter(std::string_view name, std::uint64_t, MetricLabels labels) override {
        note("counter", name, labels);
    }
    void gauge(std::string_view name, double, MetricLabels labels) override { note("gauge", name, labels); }
    void sample(std::string_view name, double, MetricLabels labels) override { note("sample", name, labels); }
    void note(const std::string& kind, std::string_view name, MetricLabels labels) {
        const std::string line = kind + " " + std::string(name);
        lines.insert(line);
        for (const MetricLabelView& label : labels) lines.insert(line + " " + std::string(label.name));
    }

    std::set<std::string> lines;
};

}  // namespace

TEST_CASE("a cluster in trouble reports the released metrics", "[metrics]") {
    const auto seen = std::make_shared<SeenMetrics>();
    testing::Network network;
    Config config;
    config.log = nullptr;
    config.metrics = seen;
    config.secret_key = Bytes(16, 1);
    config.limits.broadcasts = 2;
    std::vector<Memberlist> nodes;
    for (const char* name : {"a", "b", "c", "d", "e"}) {
        config.name = name;
        nodes.push_back(network.create(config).value());
        if (nodes.size() > 1) REQUIRE(nodes.back().join(nodes.front().local_node().address.to_string()));
    }
    for (int i = 0; i < 5; ++i) REQUIRE(nodes.front().broadcast("without a handler", "text"));
    network.run_for(1min);
    // Only the broadcasts of others can overfill a queue.
    for (int i = 0; i < 5; ++i) {
        for (Memberlist& node : nodes) REQUIRE(node.broadcast("without a handler", "text"));
    }
    network.run_for(1min);
    CHECK_FALSE(nodes.front().request("b", "without a handler", "text", 1s, SendMode::stream));
    network.run_for(5s);
    network.partition({"a"});
    CHECK_FALSE(nodes.front().request("b", "lost and repeated", "text", 500ms));
    REQUIRE(network.run_until([&] { return !nodes.back().is_alive("a"); }, 1min));
    network.heal();
    REQUIRE(network.run_until([&] { return nodes.front().stats().refutations > 0; }, 1min));
    network.partition({"a"});
    network.run_for(2min);
    network.heal();
    network.run_for(2min);

    Table table = nodes.front().table("t");
    REQUIRE(table.set("key", "value"));
    nodes.back().on_request("echo", [](const TopicRequest& request) { CHECK(request.reply("text")); });
    CHECK(nodes.front().request("e", "echo", "text", 1s, SendMode::stream));
    std::vector<TopicRequest> unanswered;
    nodes.back().on_request("kept", [&](const TopicRequest& request) { unanswered.push_back(request); });
    CHECK_FALSE(nodes.front().request("e", "kept", "text", 1s, SendMode::stream));
    network.run_for(1min);

    std::ifstream list(RELEASED_FOLDER "/lists/sink-metrics.txt");
    REQUIRE(list.peek() != EOF);
    for (std::string line; std::getline(list, line);) {
        INFO(line);
        CHECK(seen->lines.contains(line));
    }
}

}  // namespace memberlist::released
