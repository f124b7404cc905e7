// A Serf node without news does not wake for gossip or for its snapshot.
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::idle_test {
namespace {

// Probes would carry the gossip, too.
Config without_probes(const std::string& name) {
    Config config = named(name);
    config.node.probe_interval = 1h;
    config.node.push_pull_interval = 0s;
    return config;
}

std::string snapshot_lines_of(Fixture& f) {
    std::string lines;
    for (const Output& output : f.core->take_outputs()) {
        if (const auto* appended = std::get_if<AppendSnapshot>(&output)) lines += appended->lines;
    }
    return lines;
}

TEST_CASE("Serf asks for rounds of gossip only while it has news") {
    Network network;
    const TestNode other = create(network, without_probes("other"));
    std::shared_ptr<Delegate> delegate;
    Serf serf = Serf::create(without_probes("us"), [&](::memberlist::Config config) {
                    delegate = config.delegate;
                    return network.create(std::move(config));
                }).value();
    REQUIRE(serf.join({"other"}));
    network.run_for(10s);
    CHECK_FALSE(delegate->needs_gossip_rounds());
    REQUIRE(serf.user_event("deploy"));
    CHECK(delegate->needs_gossip_rounds());
    network.run_for(10s);
    CHECK_FALSE(delegate->needs_gossip_rounds());
}

TEST_CASE("sleeping Serf nodes send and pass on an event within a round") {
    Network network;
    std::vector<TestNode> nodes;
    for (const char* name : {"a", "b", "c"}) {
        nodes.push_back(create(network, without_probes(name)));
        if (nodes.size() > 1) REQUIRE(nodes.back().serf.join({"a"}));
    }
    network.run_for(10s);
    network.set_quality("a", "c", {.loss = 1});
    for (std::size_t events = 1; events <= 2; ++events) {
        REQUIRE(nodes[0].serf.user_event("deploy"));
        CHECK(network.run_until([&] { return nodes[2].notes->events.size() == events; }, 410ms));
        network.run_for(10s);
    }
}

TEST_CASE("the clock goes into the snapshot when it has moved, at most twice a second") {
    CoreConfig config;
    config.keeps_snapshot = true;
    Fixture f(config);
    f.pass(1s);
    f.core->take_outputs();
    CHECK(f.core->next_deadline() == f.now - 1s + config.reap_interval);

    f.join_intent(7, "a");
    f.pass(0s);
    CHECK(snapshot_lines_of(f) == "clock: 7\n");
    f.join_intent(8, "b");
    f.pass(499ms);
    CHECK(snapshot_lines_of(f).empty());
    f.pass(1ms);
    CHECK(snapshot_lines_of(f) == "clock: 8\n");
}

}  // namespace
}  // namespace memberlist::serf::idle_test
