// One node that talks to hundreds of others: its connections, and the completions of its requests.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::many_members_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// Without gossip, only the hub knows everybody, which keeps the run short.
struct Star {
    Star(std::size_t members, Config of_hub) : hub(start(with_log(std::move(of_hub)))) {
        for (std::size_t i = 0; i < members; ++i)
            REQUIRE(others.emplace_back(start(named("n" + std::to_string(i)))).join("hub"));
    }
    Config with_log(Config config) {
        config.log_level = LogLevel::warn;
        config.log = [this](const LogRecord& record) { warnings.push_back(render(record)); };
        return config;
    }
    Memberlist start(Config config) {
        config.probe_interval = config.gossip_interval = config.push_pull_interval = 1h;
        config.compression = CompressionMethod::none;
        config.on_request["get"] = [](const TopicRequest& request) {
            std::ignore = request.reply(Bytes(20'000));  // too large to travel in a confirmation
        };
        return network.create(config).value();
    }
    // Requests and replies take a connection in each direction. Returns how many were opened.
    std::uint64_t call_all() {
        const Stats before = hub.stats();
        for (const Memberlist& other : others)
            REQUIRE(hub.request(other.local_node().name, "get", Bytes(2'000), 5s));
        const Stats after = hub.stats();
        return after.streams_dialed + after.streams_accepted - before.streams_dialed -
               before.streams_accepted;
    }

    std::vector<std::string> warnings;
    testing::Network network;
    Memberlist hub;
    std::vector<Memberlist> others;
};

TEST_CASE("a node keeps its connections with 300 members in both directions") {
    Star star(300, named("hub"));
    CHECK(star.call_all() == 600);
    CHECK(star.call_all() == 0);
    CHECK(star.warnings.empty());
}

TEST_CASE("a limit on accepted streams that was set holds, and one warning names it") {
    Config config = named("hub");
    config.limits.accepted_streams = 130;
    Star star(140, config);
    star.call_all();
    CHECK(star.call_all() > 0);
    REQUIRE(star.warnings.size() == 1);
    CHECK_THAT(star.warnings[0], Contains("limits.accepted_streams") && !Contains("per_source"));
}

TEST_CASE("other work runs between the completions of a thousand requests that fail at once") {
    const bool shuts_down = GENERATE(false, true);
    std::vector<int> order;
    std::size_t before_other_work = 0;
    testing::Network network;
    auto nodes = cluster(network, 2);
    Memberlist& caller = nodes[0];
    nodes[1].shutdown();
    caller.defer([&](std::error_code) {
        for (int i = 0; i < 1'000; ++i) {
            caller.start_request("n1", "get", "", 1s, SendMode::packet,
                                 [&, i](std::error_code error, const Bytes&) {
                                     CHECK(error == Errc::timed_out);
                                     order.push_back(i);
                                     if (i > 0) return;
                                     caller.defer([&](std::error_code) { before_other_work = order.size(); });
                                     if (shuts_down) caller.shutdown();
                                 });
        }
    });
    network.run_for(2s);
    CHECK(order.size() == 1'000);
    CHECK(std::ranges::is_sorted(order));
    CHECK(before_other_work > 0);
    CHECK(before_other_work <= 256);
}

TEST_CASE("other work runs between the completions of a thousand calls that are canceled or cannot start") {
    const Errc cause = GENERATE(Errc::operation_canceled, Errc::unknown_node);
    std::vector<int> order;
    std::size_t before_other_work = 0;
    testing::Network network;
    auto nodes = cluster(network, 2);
    Memberlist& caller = nodes[0];
    nodes[1].shutdown();
    const char* const member = cause == Errc::unknown_node ? "nobody" : "n1";
    std::vector<OpId> calls;
    caller.defer([&](std::error_code) {
        for (int i = 0; i < 1'000; ++i) {
            calls.push_back(caller.start_request(
                member, "get", "", 1s, SendMode::packet, [&, i](std::error_code error, const Bytes&) {
                    CHECK(error == cause);
                    order.push_back(i);
                    if (i == 0) caller.defer([&](std::error_code) { before_other_work = order.size(); });
                }));
        }
        for (const OpId call : calls) caller.cancel(call);
    });
    network.run_for(100ms);
    CHECK(order.size() == 1'000);
    CHECK(std::ranges::is_sorted(order));
    CHECK(before_other_work > 0);
    CHECK(before_other_work <= 512);
}

}  // namespace
}  // namespace memberlist::test::many_members_test
