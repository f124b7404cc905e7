// What we do beyond Go costs a peer about the same, however many of our nodes there are.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

std::uint64_t heal_attempts_in(const Cluster& cluster) {
    std::uint64_t sum = 0;
    for (const std::string& name : cluster.running()) sum += cluster.state(name).counters.heal_attempts;
    return sum;
}

}  // namespace

TEST_CASE("a stranger at a lost member's address is not looked at more often by a larger cluster", "[long]") {
    const std::string label = GENERATE("", "another label");
    Cluster cluster(Nodes{13}, Seed{1}, {}, Recording::counts_only);
    cluster.run_for(1min);
    cluster.kill("n12");
    cluster.start_at("stranger", cluster.address("n12"),
                     [&](endpoint::EndpointConfig& config, core::Questions&) { config.frame.label = label; });
    cluster.run_for(2h);
    const std::uint64_t before = heal_attempts_in(cluster);
    cluster.run_for(1h);
    // As many as by two nodes, each with a pause of five minutes.
    CHECK(heal_attempts_in(cluster) - before >= 12);
    CHECK(heal_attempts_in(cluster) - before <= 30);
}

TEST_CASE("a join costs each seed one push/pull, as in Go") {
    Cluster cluster(Nodes{GENERATE(2U, 40U)}, Seed{1}, {}, Recording::counts_only);
    cluster.run_for(1min);
    cluster.start("guest");
    const OpId join = cluster.join("guest", {"n0", "n1"});
    REQUIRE(cluster.run_until([&] { return cluster.result("guest", join) != nullptr; }, 20ms));
    CHECK(cluster.result("guest", join)->join.joined == 2);
    CHECK(cluster.state("guest").counters.streams_dialed == 2);
}

TEST_CASE("a leave costs no push/pull, unless it hands over the application's state") {
    struct Application final : Delegate {
        Bytes local_state(bool) override { return to_bytes(state); }
        std::string state;
    } application;
    application.state = GENERATE("", "something");
    const bool hands_over = GENERATE(true, false);
    Cluster cluster(Nodes{5}, Seed{1}, {}, Recording::counts_only);
    cluster.start("guest", [&](endpoint::EndpointConfig& config, core::Questions& questions) {
        config.swim.leave_hands_over_state = hands_over;
        questions.delegate = &application;
    });
    cluster.join("guest", {"n0"});
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(6); }, 3s));
    const std::uint64_t before = cluster.state("guest").counters.streams_dialed;
    cluster.begin("guest", endpoint::HandOver{1s});
    cluster.run_for(1s);
    const OpId leave = cluster.begin("guest", endpoint::AnnounceLeave{5s});
    cluster.run_for(2s);
    REQUIRE(cluster.result("guest", leave) != nullptr);
    CHECK(cluster.everybody_else_sees("guest", NodeState::left));
    const bool has_streams = hands_over && !application.state.empty();
    // No member has a state of its own, so each of the five gets a ping and a push/pull.
    CHECK(cluster.state("guest").counters.streams_dialed - before == (has_streams ? 10U : 0U));
}
