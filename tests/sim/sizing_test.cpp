// The formulas of the sizing table, compared with simulated clusters.
#include "sim/experiments/sizing.hpp"

#include <malloc.h>

#include <map>

#include "base/seconds.hpp"
#include "core/state/timing_profiles.hpp"
#include "sim/cluster/converged_start.hpp"
#include "sim/experiments/news_spread.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using scale::expected_sizing;
using scale::Profile;

namespace {

Cluster::Customize timing_of(Profile profile) {
    return [profile](endpoint::EndpointConfig& config, core::Questions&) {
        if (profile == Profile::wan) core::use_wan_timing(config.swim);
        if (profile == Profile::local) core::use_local_timing(config.swim);
    };
}

// What all nodes send, and when the first of them declares a member dead.
class Meter final : public Observer {
public:
    explicit Meter(const World& world) : world_(world) {}

    void on_action(HostId, const endpoint::Action& action, BytesView datagram) override {
        if (std::holds_alternative<endpoint::SendDatagram>(action)) {
            bytes += static_cast<double>(datagram.size());
        } else if (const auto* written = std::get_if<endpoint::WriteStream>(&action)) {
            bytes += static_cast<double>(written->data.size());
        } else if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
            const auto* left = std::get_if<NodeLeft>(&announce->event);
            if (left != nullptr) deaths.emplace(left->node.name, world_.now());
        }
    }

    double bytes = 0;
    std::map<std::string, TimePoint> deaths;  // the first report of each

private:
    const World& world_;
};

std::size_t heap_bytes_per_node(std::size_t nodes) {
    const std::size_t before = mallinfo2().uordblks;
    Cluster cluster{Seed{1}, Recording::counts_only};
    start_converged(cluster, nodes);
    return (mallinfo2().uordblks - before) / nodes;
}

}  // namespace

TEST_CASE("the sizing table predicts the traffic of a quiet cluster", "[sim][sizing]") {
    constexpr std::size_t nodes = 100;
    const Profile profile = GENERATE(Profile::lan, Profile::wan, Profile::local);
    const auto expected = expected_sizing(nodes, profile);
    const SharedDescriptions descriptions;
    Cluster cluster{Seed{1}, Recording::counts_only};
    start_converged(cluster, nodes, timing_of(profile));
    cluster.run_for(expected.exchange_interval);  // the first push/pulls come then
    Meter meter(cluster.world());
    cluster.world().add_observer(meter);
    const Duration measured = 2 * expected.exchange_interval;
    cluster.run_for(measured);
    CHECK(meter.bytes / to_seconds(measured) / nodes ==
          Approx(expected.probe_bytes + expected.exchange_bytes).epsilon(0.05));
}

TEST_CASE("the sizing table predicts when a crashed member is declared dead", "[sim][sizing]") {
    constexpr std::size_t nodes = 100;
    constexpr std::size_t crashes = 20;
    const Profile profile = GENERATE(Profile::lan, Profile::wan, Profile::local);
    const auto expected = expected_sizing(nodes, profile);
    const SharedDescriptions descriptions;
    Cluster cluster{Seed{1}, Recording::counts_only};
    start_converged(cluster, nodes, timing_of(profile));
    Meter meter(cluster.world());
    cluster.world().add_observer(meter);
    double sum = 0;
    for (std::size_t i = 0; i < crashes; ++i) {
        const std::string name = "n" + std::to_string(i);
        const TimePoint begun = cluster.now();
        cluster.kill(name);
        cluster.run_for(3 * expected.detection);
        REQUIRE(meter.deaths.contains(name));
        sum += to_seconds(meter.deaths[name] - begun);
    }
    CHECK(sum / crashes == Approx(to_seconds(expected.detection)).epsilon(0.1));
}

TEST_CASE("the sizing table predicts how long news takes to reach all members", "[sim][sizing]") {
    constexpr std::size_t nodes = 300;
    constexpr std::size_t leaves = 20;
    double sum = 0;
    for (const auto& news : papers::spread_leaves(nodes, 0, leaves, 1))
        sum += to_seconds(news.almost_all.value());
    CHECK(sum / leaves == Approx(to_seconds(expected_sizing(nodes, Profile::lan).spread)).epsilon(0.2));
}

// Not under sanitizers, whose malloc counts nothing.
TEST_CASE("the sizing table predicts the memory of a member table", "[sim][sizing][large]") {
    const std::size_t small = heap_bytes_per_node(200);
    const std::size_t large = heap_bytes_per_node(400);
    const std::size_t expected =
        expected_sizing(400, Profile::lan).table_bytes - expected_sizing(200, Profile::lan).table_bytes;
    CHECK(static_cast<double>(large - small) == Approx(static_cast<double>(expected)).epsilon(0.2));
}
