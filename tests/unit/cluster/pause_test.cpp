// Network::pause().
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::pause_test {
namespace {

using namespace std::chrono_literals;
using testing::Network;

TEST_CASE("a paused node runs nothing, and then handles what has waited") {
    Network network;
    auto nodes = test::cluster(network, 2);
    std::vector<TimePoint> times;
    nodes[1].on_message("news", [&](const TopicMessage&) { times.push_back(network.now()); });
    nodes[1].start_timer(100ms, [&](std::error_code) { times.push_back(network.now()); });
    const TimePoint end = network.now() + 400ms;
    network.pause("n1", 400ms);
    network.on_packet([&](const testing::Packet& packet) {
        if (packet.from == nodes[1].bound_address()) CHECK(network.now() >= end);
    });
    nodes[1].defer([&](std::error_code) { times.push_back(network.now()); });
    REQUIRE(nodes[0].post("n1", "news", "hello"));
    network.run_for(1s);
    CHECK(times == std::vector<TimePoint>(3, end));
    network.on_packet(nullptr);
}

TEST_CASE("a pause of three seconds is a failure with fast(), but not with lan(), and the member returns") {
    const bool is_fast = GENERATE(false, true);
    Network network;
    int failures = 0;
    std::vector<Memberlist> nodes;
    for (const char* name : {"a", "b", "c"}) {
        Config config = is_fast ? Config::fast() : Config::lan();
        config.name = name;
        config.log = nullptr;
        config.seeds = {"a"};
        config.on_event = [&](const Event& event) { failures += std::holds_alternative<NodeLeft>(event); };
        nodes.push_back(network.create(config).value());
    }
    network.run_for(10s);
    network.pause("c", 3s);
    network.run_for(1min);
    CHECK((failures > 0) == is_fast);
    for (const Memberlist& node : nodes) CHECK(node.member_count() == 3);
}

TEST_CASE("a pause holds back the events and calls that were already due, in their order") {
    Network network;
    std::vector<std::string> done;
    Config config = test::named("a");
    config.on_event = [&](const Event&) { done.emplace_back("event"); };
    Memberlist node = network.create(config).value();
    SECTION("right after the start") {
        network.pause("a", 2s);
        network.run_for(1s);
        CHECK(done.empty());
        network.run_for(2s);
        CHECK(done == std::vector<std::string>{"event"});
    }
    SECTION("in a callback") {
        network.run_for(1s);
        done.clear();
        node.defer([&](std::error_code) {
            node.defer([&](std::error_code) { done.emplace_back("first"); });
            network.pause("a", 2s);
            node.defer([&](std::error_code) { done.emplace_back("second"); });
        });
        network.run_for(1s);
        CHECK(done.empty());
        network.run_for(2s);
        CHECK(done == std::vector<std::string>{"first", "second"});
    }
}

TEST_CASE("of overlapping pauses, the later end counts") {
    Network network;
    Memberlist node = test::create(network, "a");
    const TimePoint start = network.now();
    const bool is_long_first = GENERATE(false, true);
    network.pause("a", is_long_first ? 5s : 2s);
    network.pause("a", is_long_first ? 2s : 5s);
    REQUIRE(node.wait_until_ready());
    CHECK(network.now() - start == 5s);
}

TEST_CASE("a shutdown ends a pause, which does not touch the next node at that address") {
    Network network;
    Config config = test::named("a");
    config.advertise = SocketAddress::parse("10.0.0.1:7946").value();
    Memberlist first = network.create(config).value();
    network.pause("a", 1s);
    std::error_code timer;
    first.start_timer(1h, [&](std::error_code error) { timer = error; });
    first.shutdown();
    CHECK(timer == Errc::shutting_down);
    network.pause("a", 1h);

    Memberlist second = network.create(config).value();
    const TimePoint start = network.now();
    REQUIRE(second.wait_until_ready());
    CHECK(network.now() == start);
    network.pause("a", 3s);
    REQUIRE(second.wait_until_ready());
    CHECK(network.now() - start == 3s);
}

TEST_CASE("pause() refuses an unknown name and a negative duration") {
    Network network;
    const Memberlist node = test::create(network, "a");
    CHECK_THROWS_AS(network.pause("b", 1s), std::invalid_argument);
    CHECK_THROWS_AS(network.pause("a", -1s), std::invalid_argument);
}

TEST_CASE("a paused node gets a reliable message whose sender has closed the stream meanwhile") {
    testing::Network network;
    std::vector<Memberlist> nodes = test::cluster(network, 2);
    network.pause("n1", 500ms);
    REQUIRE(nodes[0].send_reliable(nodes[1].local_node(), as_bytes("text")));
    network.run_for(2s);
    CHECK(nodes[1].stats().user_messages_received == 1);
}

}  // namespace
}  // namespace memberlist::pause_test
