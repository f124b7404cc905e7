// Memberlist::remove_failed_node() in a cluster.
#include <asio/bind_executor.hpp>
#include <asio/io_context.hpp>

#include "memberlist/asio.hpp"
#include "unit/cluster/virtual_cluster.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;
using testing::Network;

TEST_CASE("once a failed member is declared to have left, no member looks for it any more", "[long]") {
    Network network;
    auto nodes = cluster(network, 5);
    network.run_for(1min);  // until each has answered each
    nodes.back().shutdown();
    nodes.pop_back();
    const auto all_miss = [&](std::size_t count) {
        return std::all_of(nodes.begin(), nodes.end(),
                           [&](const Memberlist& node) { return node.stats().lost == count; });
    };
    REQUIRE(network.run_until([&] { return all_miss(1); }, 1min));
    network.run_for(3h);
    CHECK(all_miss(1));
    REQUIRE(nodes[1].remove_failed_node("n4"));
    CHECK(network.run_until([&] { return all_miss(0); }, 10s));
}

TEST_CASE("only failed members can be declared to have left") {
    Network network;
    auto nodes = cluster(network, 2);
    CHECK(nodes[0].remove_failed_node("n1").error().message() == "member 'n1' has not failed");
    CHECK(nodes[0].remove_failed_node("n7").error().message() == "no failed member is called 'n7'");
    CHECK(nodes[0].member_count() == 2);

    asio::io_context context;
    std::error_code told;
    async_remove_failed_node(nodes[0], "n7",
                             asio::bind_executor(context, [&](std::error_code error) { told = error; }));
    network.run_for(0ms);
    context.run();
    CHECK(told == Errc::unknown_node);

    nodes[0].shutdown();
    CHECK(nodes[0].remove_failed_node("n1").error().code == Errc::shutting_down);
}

TEST_CASE("a member that is declared to have left while it is cut off returns when it can") {
    Network network;
    auto nodes = cluster(network, 3);
    network.run_for(1min);
    network.partition({"n2"});
    REQUIRE(network.run_until([&] { return nodes[0].stats().lost == 1; }, 1min));
    REQUIRE(nodes[0].remove_failed_node("n2"));
    network.run_for(1min);
    CHECK(nodes[0].stats().lost == 0);
    CHECK(nodes[1].stats().lost == 0);
    network.heal();
    CHECK(network.run_until([&] { return nodes[0].is_alive("n2") && nodes[1].is_alive("n2"); }, 10min));
}
