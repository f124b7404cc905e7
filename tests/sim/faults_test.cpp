// The faults of a seed: how they are drawn and written, and what the injector makes of them.
#include <set>

#include "sim/chaos/fault_injector.hpp"
#include "sim/chaos/seed_run.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using namespace std::chrono_literals;

namespace {

// Two nodes, and faults whose times count from the construction.
struct FaultFixture {
    explicit FaultFixture(std::vector<Fault> list) : plan(std::move(list)) {
        nodes.start(2);
        faults.begin(plan);
    }
    bool passes(std::uint32_t from, std::uint32_t to) {
        return cluster.network().passes(HostId{from}, HostId{to});
    }
    Duration delay(std::uint32_t from, std::uint32_t to) {
        return cluster.network().profile(HostId{from}, HostId{to}).delay;
    }

    const std::vector<Fault> plan;
    Findings findings;
    Swarm swarm{Rng(1), 2};
    Cluster cluster{Seed{1}, Recording::counts_only};
    SeedNodes nodes{cluster, swarm, 1, findings};
    FaultInjector faults{cluster, nodes, swarm};
};

}  // namespace

TEST_CASE("every kind of fault is drawn, and can be written and parsed back", "[sim][faults]") {
    std::set<FaultKind> kinds;
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        for (const Fault& fault : make_fault_plan(5, 60s, Rng(seed))) {
            kinds.insert(fault.kind);
            Words words("seed.txt", 1, fault.to_string());
            const Fault parsed = parse_fault(words, 5);
            CHECK(parsed.kind == fault.kind);
            CHECK(parsed.to_string() == fault.to_string());
        }
    }
    CHECK(kinds.size() == static_cast<std::size_t>(FaultKind::last_) + 1);
}

TEST_CASE("one-way partitions last up to the whole chaos, other faults up to a minute", "[sim][faults]") {
    Duration one_way{};
    Duration others{};
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        for (const Fault& fault : make_fault_plan(5, 10min, Rng(seed))) {
            Duration& longest = fault.kind == FaultKind::one_way ? one_way : others;
            longest = std::max(longest, fault.lasts);
        }
    }
    CHECK(one_way > 9min);
    CHECK(one_way <= 10min + 50ms);
    CHECK(others <= 1min + 50ms);
}

TEST_CASE("a partition outlasts the end of an earlier one", "[sim][faults]") {
    FaultFixture fixture({{.at = 1s, .kind = FaultKind::partition, .lasts = 5s, .value = 1},
                          {.at = 3s, .kind = FaultKind::one_way, .lasts = 10s, .value = 2}});
    fixture.cluster.run_for(2s);
    CHECK_FALSE(fixture.passes(0, 1));
    fixture.cluster.run_for(6s);
    CHECK(fixture.passes(0, 1));
    CHECK_FALSE(fixture.passes(1, 0));
    fixture.cluster.run_for(6s);
    CHECK(fixture.passes(1, 0));
}

TEST_CASE("a slow link delays one direction, for its time", "[sim][faults]") {
    FaultFixture fixture(
        {{.at = 1s, .kind = FaultKind::slow_link, .node = 0, .other = 1, .lasts = 5s, .value = 700}});
    const Duration usual = fixture.delay(0, 1);
    fixture.cluster.run_for(2s);
    CHECK(fixture.delay(0, 1) == usual + 700ms);
    CHECK(fixture.delay(1, 0) == usual);
    fixture.cluster.run_for(5s);
    CHECK(fixture.delay(0, 1) == usual);
    CHECK(fixture.faults.counters().slow_links == 1);
}

TEST_CASE("a clock that steps stays ahead", "[sim][faults]") {
    FaultFixture fixture({{.at = 1s, .kind = FaultKind::clock_step, .node = 1, .value = 90'000}});
    fixture.cluster.run_for(2s);
    const auto ahead = [&](std::uint32_t node) {
        const TimePoint now = fixture.cluster.now();
        return fixture.cluster.world().host(HostId{node}).clock.show(now) - now;
    };
    CHECK(ahead(0) == 0s);
    CHECK(ahead(1) == 90s);
}

// In this seed, n0 accepts one push/pull at a time, and was busy when n1 joined.
TEST_CASE("a node whose first join is refused joins later", "[sim][faults]") {
    CHECK(run_seed(RunPlan::of(2943, 4, 100)).findings.empty());
}
