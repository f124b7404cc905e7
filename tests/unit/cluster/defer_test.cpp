#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::defer_test {

using namespace std::chrono_literals;

Memberlist create_node(testing::Network& network) {
    Config config;
    config.name = "a";
    config.log = nullptr;
    return network.create(config).value();
}

TEST_CASE("a deferred task runs before a later shutdown, and is told of an earlier one") {
    testing::Network network;
    Memberlist node = create_node(network);
    std::vector<std::error_code> outcomes;
    node.defer([&](std::error_code error) { outcomes.push_back(error); });
    node.shutdown();
    node.defer([&](std::error_code error) { outcomes.push_back(error); });
    network.run_for(1ms);
    CHECK(outcomes == std::vector<std::error_code>{{}, Errc::shutting_down});
}

TEST_CASE("a timer for a point in time expires then, or at once if that is past") {
    testing::Network network;
    Memberlist node = create_node(network);
    const auto wait_until = [&](TimePoint time) {
        return node.block_on([&](Completion<> done) { node.start_timer_at(time, std::move(done)); });
    };
    const TimePoint due = node.now() + 3s;
    CHECK(wait_until(due));
    CHECK(node.now() == due);
    CHECK(wait_until(TimePoint::min()));
    CHECK(node.now() == due);
    CHECK(wait_until(TimePoint::max()).error().code == Errc::invalid_argument);
}

}  // namespace memberlist::defer_test
