// Broadcasts on topics under load: they are prompt, or the log says that they are not.
#include <iostream>

#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::broadcast_load_test {
namespace {

using namespace std::chrono_literals;

struct Senders {
    explicit Senders(std::size_t count, std::uint64_t seed = 1) : network(seed) {
        for (std::size_t i = 0; i < count; ++i) add_member();
        network.run_for(1min);
    }

    void add_member(const NodeLimits& limits = {}) {
        Config config = named("n" + std::to_string(nodes.size()));
        config.limits = limits;
        config.log = [this](const LogRecord& record) {
            if (record.message.starts_with("the cluster broadcasts more")) ++warnings;
        };
        config.on_message["drop"] = [this](const TopicMessage& message) {
            delays.push_back(network.now() - sent.at(std::stoul(std::string(as_text(message.payload)))));
        };
        nodes.push_back(network.create(config).value());
        if (nodes.size() > 1) REQUIRE(nodes.back().join({"n0"}));
        network.run_for(130ms);
    }
    void send(std::size_t sender, std::size_t bytes) {
        std::string text = std::to_string(sent.size());
        text.resize(bytes, ' ');
        sent.push_back(network.now());
        nodes.at(sender).broadcast("drop", text).value();
    }
    // The first `senders` members take turns.
    void send_steadily(std::size_t senders, int per_second, std::size_t bytes, Duration time) {
        for (const TimePoint end = network.now() + time; network.now() < end;) {
            send(sent.size() % senders, bytes);
            network.run_for(Duration(1s) / per_second);
        }
        network.run_for(10s);
    }
    double percent_within(Duration time) const {
        const auto count = std::ranges::count_if(delays, [&](Duration delay) { return delay <= time; });
        return 100.0 * static_cast<double>(count) / static_cast<double>(sent.size() * (nodes.size() - 1));
    }

    std::vector<TimePoint> sent;
    std::vector<Duration> delays;
    int warnings = 0;
    testing::Network network;
    std::vector<Memberlist> nodes;
};

TEST_CASE("twenty broadcasts per second stay prompt, and their repeats do not pile up",
          "[broadcasts][long]") {
    Senders all(10);
    all.send_steadily(GENERATE(1U, 10U), 20, 200, 3min);
    CHECK(all.percent_within(1s) > 50);
    CHECK(all.percent_within(10s) >= 99.7);
    CHECK(all.warnings == 0);
    CHECK(all.nodes[0].stats().queued_topic_broadcasts <= 512);
    CHECK(all.nodes[0].stats().topic_broadcasts_dropped == 0);
}

TEST_CASE("a burst of 300 broadcasts misses less than one delivery in a thousand", "[broadcasts]") {
    Senders all(8, GENERATE(range(1U, 11U)));
    for (int i = 0; i < 300; ++i) all.send(0, 100);
    all.network.run_for(10s);
    CHECK(all.percent_within(10s) > 99.9);
    CHECK(all.warnings == 0);
}

TEST_CASE("one member's burst does not delay the broadcast of another", "[broadcasts]") {
    Senders all(8);
    for (Memberlist& node : all.nodes) node.on_message("bulk", [](const TopicMessage&) {});
    for (int i = 0; i < 1'000; ++i) all.nodes[0].broadcast("bulk", std::string(1'000, 'x')).value();
    all.network.run_for(10s);
    all.send(1, 1'000);
    all.network.run_for(2s);
    CHECK(all.delays.size() == 7);
}

TEST_CASE("broadcasts beyond the capacity arrive late, and each overload is logged", "[broadcasts]") {
    Senders all(5);
    for (const int overloads : {1, 2}) {
        all.send_steadily(1, 100, 200, 10s);
        all.network.run_for(2min);
        CHECK(all.warnings == overloads);
        CHECK(all.percent_within(1min) > 99.9);
    }
}

TEST_CASE("an overload is logged even if no sender has a backlog", "[broadcasts]") {
    Senders all(30);
    for (std::size_t i = 0; i < 90; ++i) all.send(i % 30, 1'200);
    all.network.run_for(20s);
    CHECK(all.warnings > 0);
}

TEST_CASE("a member whose queue overflows says so in its log", "[broadcasts]") {
    Senders all(1);
    all.add_member({.broadcasts = 16});
    for (int i = 0; i < 30; ++i) all.send(0, 10);
    all.network.run_for(5s);
    CHECK(all.warnings == 1);
}

TEST_CASE("a broadcast that waits for a first member is no overload", "[broadcasts]") {
    Senders all(1);
    all.send(0, 10);
    all.network.run_for(1min);
    all.add_member();
    all.network.run_for(1min);
    CHECK(all.delays.size() == 1);
    CHECK(all.warnings == 0);
}

// Prints the figures of docs/internals/benchmarks.md.
TEST_CASE("broadcasts are prompt at the rates that the guide gives", "[capacity][slow]") {
    const auto [members, bytes, rate, minutes] =
        GENERATE(table<std::size_t, std::size_t, int, int>({{10, 200, 20, 60},
                                                            {2, 200, 12, 5},
                                                            {10, 20, 140, 5},
                                                            {10, 200, 30, 5},
                                                            {10, 1'000, 5, 5},
                                                            {50, 200, 30, 5}}));
    Senders all(members);
    all.send_steadily(members, rate, bytes, std::chrono::minutes(minutes));
    std::ranges::sort(all.delays);
    std::cout << members << " members, " << bytes << " bytes, " << rate << " per second: median "
              << all.delays.at(all.delays.size() / 2) / 1ms << " ms, " << all.percent_within(10s)
              << " % within 10 s\n";
    CHECK(all.percent_within(1s) > 50);
    CHECK(all.percent_within(10s) >= 99.7);
    CHECK(all.warnings == 0);
}

}  // namespace
}  // namespace memberlist::test::broadcast_load_test
