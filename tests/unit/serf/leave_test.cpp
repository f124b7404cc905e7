// How a Serf node ends.
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::leave_test {

TEST_CASE("two leaves of a Serf node end together") {
    Network network;
    auto nodes = cluster(network, 3);
    std::optional<std::error_code> first;
    nodes[0].serf.start_leave([&](std::error_code error) { first = error; });
    CHECK(nodes[0].serf.leave());
    CHECK((first && !*first));
    CHECK(status_of(nodes[1], "n0") == MemberStatus::left);
}

TEST_CASE("a Serf node that joins while it announces its leave stays a member") {
    Network network;
    auto nodes = cluster(network, 3);
    std::error_code outcome;
    nodes[0].serf.start_leave([&](std::error_code error) { outcome = error; });
    network.run_for(100ms);
    SECTION("the join succeeds") { REQUIRE(nodes[0].serf.join({"n1"})); }
    SECTION("the join fails") { REQUIRE_FALSE(nodes[0].serf.join({"nobody"})); }
    network.run_for(10s);
    CHECK(outcome == Errc::operation_canceled);
    CHECK(status_of(nodes[2], "n0") == MemberStatus::alive);
}

TEST_CASE("a Serf node that leaves without UDP is not reported as failed") {
    Network network;
    auto nodes = cluster(network, 2);
    network.set_quality({.loss = 1});
    nodes[1].notes->members.clear();
    REQUIRE(nodes[0].serf.leave());
    CHECK(nodes[1].notes->members == std::vector<std::string>{"member-leave n0"});
}

TEST_CASE("dropping the last handle reports the events that are being coalesced") {
    Network network;
    Config config = named("a");
    config.coalesce_period = config.quiescent_period = 10s;
    std::optional<TestNode> node = create(network, config);
    const auto notes = node->notes;
    REQUIRE(node->serf.user_event("deploy", as_bytes("v1"), true));
    network.run_for(1s);
    REQUIRE(notes->events.empty());
    node.reset();
    network.run_for(1s);
    CHECK(notes->events == std::vector<std::string>{"deploy v1"});
}

}  // namespace memberlist::serf::leave_test
