// Our user events reach the members that a partition has hidden, or a call says that they have not.
#include <set>

#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::cut_off_test {

// Three members, of which "n0" sends.
struct Sender {
    void send(std::size_t count, std::size_t padding = 0) {
        for (std::size_t i = 0; i < count; ++i)
            REQUIRE(us().user_event("job", as_bytes(std::to_string(sent++) + std::string(padding, ' '))));
    }
    void wait_until_alone() {
        REQUIRE(network.run_until([&] { return us().stats().failed == nodes.size() - 1; }, 5min));
    }
    void outlive_the_others() {
        for (std::size_t i = 1; i < nodes.size(); ++i) nodes[i].serf.shutdown();
        wait_until_alone();
    }
    TestNode start(const std::string& name, const std::string& seed) {
        Config config = named(name);
        config.node.seeds = {seed};
        return create(network, config);
    }
    Serf& us() { return nodes[0].serf; }

    Network network;
    std::vector<TestNode> nodes = cluster(network, 3);
    std::size_t sent = 0;
};

// How many events the node has reported. None may come twice.
std::size_t count_events(const TestNode& node) {
    const auto& events = node.notes->events;
    CHECK(std::set(events.begin(), events.end()).size() == events.size());
    return events.size();
}

std::string given_up(const Result<void>& left) {
    if (left) return "nothing";
    CHECK(left.error().code == Errc::timed_out);
    return left.error().detail.substr(left.error().detail.find("up ") + 3);
}

TEST_CASE_METHOD(Sender, "the latest events of a node that is cut off reach the members when it is back") {
    network.partition({"n0"});
    wait_until_alone();
    send(2'000);
    network.run_for(1ms);
    CHECK(count_events(nodes[0]) == 2'000);
    CHECK(us().stats().excess_messages == 2'000 - 512);
    network.heal();
    network.run_for(5min);
    for (const TestNode& node : {nodes[1], nodes[2]}) CHECK(count_events(node) == 512);
    CHECK(us().leave());
}

TEST_CASE_METHOD(Sender, "an event reaches an old cluster whose seed has failed at first") {
    send(600);
    network.run_for(1min);
    network.partition({"n0", "n1", "n2"});
    TestNode late = start("late", "n0");
    REQUIRE(late.serf.user_event("hello"));
    REQUIRE(network.run_until([&] { return count_events(late) == 1; }, 1min));
    network.heal();
    network.run_for(3min);
    for (const TestNode& node : {nodes[0], nodes[2], late})
        CHECK(std::ranges::count(node.notes->events, "hello ") == 1);
}

TEST_CASE_METHOD(Sender, "a node without its seeds gets any number of its own events at once") {
    TestNode job = start("job", "10.9.9.9");
    network.run_for(30s);
    for (int i = 0; i < 17'384; ++i) REQUIRE(job.serf.user_event(std::to_string(i)));
    network.run_for(1ms);
    CHECK(count_events(job) == 17'384);
    CHECK(job.serf.stats().queued_events == 16'384);
    CHECK(job.serf.stats().excess_messages == 1'000);
}

TEST_CASE_METHOD(Sender, "a newcomer does not run the events that the last survivor has sent") {
    outlive_the_others();
    send(GENERATE(3U, 600U));
    network.run_for(10min);
    const TestNode newcomer = start(GENERATE("newcomer", "n1"), "n0");
    network.run_for(3min);
    REQUIRE(us().user_event("new"));
    network.run_for(1s);
    CHECK(newcomer.notes->events == std::vector<std::string>{"new "});
    CHECK(count_events(nodes[0]) == sent + 1);
}

TEST_CASE_METHOD(Sender, "the latest events still cross a partition if a newcomer has come first") {
    network.partition({"n0"});
    wait_until_alone();
    send(20);
    const TestNode newcomer = start("newcomer", "n0");
    network.partition({"n0", "newcomer"});
    network.run_for(1min);
    REQUIRE(status_of(nodes[0], "newcomer") == MemberStatus::alive);
    network.heal();
    network.run_for(5min);
    for (const TestNode& node : nodes) CHECK(count_events(node) == 20);
}

TEST_CASE("a founder gets any number of its own events at once, and leaves without an error") {
    Network network;
    Config config = named("founder");
    if (GENERATE(false, true)) config.node.seeds = {"founder", "10.9.9.9"};
    TestNode founder = create(network, config);
    REQUIRE(founder.serf.user_event("first"));
    REQUIRE(founder.serf.wait_until_ready(1min));
    network.run_for(1ms);
    for (int i = 0; i < 20'000; ++i) REQUIRE(founder.serf.user_event(std::to_string(i)));
    network.run_for(1ms);
    CHECK(count_events(founder) == 20'001);
    CHECK(founder.serf.leave());
}

// --- the leave -----------------------------------------------------------------------------------

TEST_CASE_METHOD(Sender, "a leave fails, and counts the events that no member has shown to have") {
    const std::size_t count = GENERATE(2U, 300U, 2'000U);
    send(5);
    network.run_for(2s);
    SECTION("the members are out of reach") { network.partition({"n0"}); }
    SECTION("the members stand still") {
        for (const char* name : {"n1", "n2"}) network.pause(name, 1min);
    }
    SECTION("the members have just crashed") {
        for (const std::size_t i : {1U, 2U}) nodes[i].serf.shutdown();
    }
    SECTION("the members have failed") { outlive_the_others(); }
    send(count);
    const TimePoint began = network.now();
    CHECK(given_up(us().leave()) == std::to_string(count) + " user events");
    CHECK(network.now() - began < 17s);
}

TEST_CASE_METHOD(Sender, "a leave fails for the event of a node that has never reached a seed") {
    TestNode job = start("job", "10.9.9.9");
    REQUIRE(job.serf.user_event("hello"));
    network.run_for(GENERATE(0s, 30s));
    CHECK(given_up(job.serf.leave()) == "1 user event");
}

TEST_CASE_METHOD(Sender, "a leave succeeds if no member lacks an event of ours") {
    send(300);
    network.run_for(10s);
    SECTION("the members have had them before a partition") { network.partition({"n0"}); }
    SECTION("the failed members have been removed") {
        outlive_the_others();
        send(3);
        for (const char* name : {"n1", "n2"}) REQUIRE(us().remove_failed_node(name));
    }
    SECTION("the members have left") {
        for (const std::size_t i : {1U, 2U}) REQUIRE(nodes[i].serf.leave());
        send(3);
    }
    CHECK(given_up(us().leave()) == "nothing");
}

TEST_CASE_METHOD(Sender, "a leave succeeds once a member has taken the events with our state") {
    const std::size_t count = GENERATE(1U, 400U);
    SECTION("one member is silent") { network.pause("n2", 1min); }
    SECTION("the links are slow") { network.set_quality({.delay = 100ms}); }
    SECTION("the links are very slow") { network.set_quality({.delay = 600ms}); }
    SECTION("all packets are lost") { network.set_quality({.loss = 1}); }
    send(count, 400);
    CHECK(given_up(us().leave()) == "nothing");
    us().shutdown();
    network.run_for(1s);
    CHECK(count_events(nodes[1]) == sent);
}

}  // namespace memberlist::serf::cut_off_test
