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

TEST_CASE("a Serf node that has left announces no second leave") {
    Network network;
    auto nodes = cluster(network, 3);
    REQUIRE(nodes[0].serf.leave());
    const LamportTime time = nodes[1].serf.stats().member_time;
    CHECK(nodes[0].serf.leave());
    network.run_for(1s);
    // Older versions of Serf would gossip an intent with a later time for ever.
    CHECK(nodes[1].serf.stats().member_time == time);
    CHECK(status_of(nodes[1], "n0") == MemberStatus::left);
}

TEST_CASE("a Serf node that has left does not return") {
    Network network;
    auto nodes = cluster(network, 3);
    nodes[1].notes->members.clear();
    REQUIRE(nodes[0].serf.leave());
    CHECK(nodes[0].serf.join({"n1"}).error().code == Errc::shutting_down);
    const TimePoint before = network.now();
    CHECK(nodes[0].serf.leave());
    CHECK(network.now() == before);
    nodes[0].serf.shutdown();
    network.run_for(1min);
    CHECK(nodes[1].notes->members == std::vector<std::string>{"member-leave n0"});
}

TEST_CASE("nobody joins or leaves through the memberlist of a Serf node") {
    Network network;
    auto nodes = cluster(network, 2);
    const TestNode other = create(network, named("other"));
    Memberlist list = nodes[0].serf.memberlist();
    CHECK(list.join({"other"}).error().code == Errc::invalid_argument);
    CHECK(list.rejoin().error().code == Errc::invalid_argument);
    CHECK(list.leave().error().code == Errc::invalid_argument);
    int refused = 0;
    const auto count = [&](std::error_code error, const auto&...) {
        refused += error == Errc::invalid_argument;
    };
    list.start_join({"other"}, no_timeout, count);
    list.start_rejoin(no_timeout, count);
    list.start_leave(no_timeout, count);
    network.run_for(1min);
    CHECK(refused == 3);
    CHECK(status_of(nodes[1], "n0") == MemberStatus::alive);
    CHECK(status_of(nodes[0], "other") == MemberStatus::none);
}

TEST_CASE("a leave during the join of a return is not reported as a failure") {
    int failures = 0;
    for (int run = 0; run < 10; ++run) {
        Network network(static_cast<std::uint64_t>(run) + 1);
        network.set_quality({.delay = 30ms, .jitter = 10ms});
        auto nodes = cluster(network, 6);
        Config config = named("n5");
        config.node.advertise = nodes.back().serf.local_member().address;
        config.node.seeds = {"n0"};
        nodes.pop_back();
        network.run_for(12s);
        TestNode again = create(network, config);
        network.run_for(150ms + run * 30ms);
        REQUIRE(again.serf.leave());
        again.serf.shutdown();
        network.run_for(5s);
        failures += std::ranges::any_of(
            nodes, [](const TestNode& node) { return status_of(node, "n5") == MemberStatus::failed; });
    }
    CHECK(failures <= 2);
}

TEST_CASE("a Serf node refuses every join while it leaves, and the others see only the leave") {
    Network network;
    auto nodes = cluster(network, 3);
    nodes[2].notes->members.clear();
    std::optional<std::error_code> outcome;
    nodes[0].serf.start_leave([&](std::error_code error) { outcome = error; });
    int refused = 0;
    const auto count = [&](std::error_code error, const JoinSummary&) {
        refused += error == Errc::shutting_down;
    };
    int attempts = 0;
    for (; !outcome && attempts < 1'000; ++attempts) {
        CHECK(nodes[0].serf.join({"n1"}).error().code == Errc::shutting_down);
        nodes[0].serf.start_join({"nobody"}, no_timeout, count);
        network.run_for(50ms);
    }
    CHECK(refused == attempts);
    CHECK((outcome && !*outcome));
    nodes[0].serf.shutdown();
    network.run_for(1min);
    CHECK(nodes[2].notes->members == std::vector<std::string>{"member-leave n0"});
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
