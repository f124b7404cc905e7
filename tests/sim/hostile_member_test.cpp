// A hostile member disturbs a seed run but breaks no rule, and each rule that it checks can fail.
#include "sim/chaos/hostile_member.hpp"
#include "sim/chaos/seed_run.hpp"
#include "support/catch.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using namespace std::chrono_literals;

namespace {

// Two nodes without a label or a key, and a hostile member that waits.
struct HostileFixture {
    HostileFixture() {
        swarm.key.clear();
        swarm.config.frame = {};
        nodes.start(2);
        hostile.emplace(cluster, nodes, swarm.config.frame, 1, findings);
    }

    Findings findings;
    Swarm swarm{Rng(1), 2};
    Cluster cluster{Seed{1}, Recording::counts_only};
    SeedNodes nodes{cluster, swarm, 1, findings};
    std::optional<HostileMember> hostile;
};

}  // namespace

TEST_CASE("the other nodes agree once a hostile member is gone", "[sim][hostile]") {
    RunPlan plan = RunPlan::of(4, 5, 6'000);
    plan.is_hostile = false;
    const RunResult without = run_seed(plan);
    CHECK(without.hostile.messages() == 0);
    plan.is_hostile = true;
    const RunResult with = run_seed(plan);
    CHECK(with.findings.empty());
    CHECK(with.hostile.messages() > 0);
    CHECK(with.calm_needed > Duration::zero());
    CHECK(with.hash != without.hash);
    CHECK(with.hash == run_seed(plan).hash);
}

TEST_CASE("a node that lists a member whose versions do not fit is reported", "[sim][hostile]") {
    HostileFixture fixture;
    const Bytes address{10, 66, 0, 0};
    const Bytes versions{1, 5, 2, 0, 0, 0};  // they fit, so the node admits the member
    Bytes alive;
    wire::encode(wire::Alive{.incarnation = 1,
                             .node = "odd-0",
                             .address = BytesView(address),
                             .port = 7946,
                             .meta = {},
                             .versions = BytesView(versions)},
                 alive);
    fixture.hostile->end();
    CHECK(fixture.findings.empty());
    fixture.cluster.inject("n1", *SocketAddress::parse("10.66.0.0:7946"), alive);
    fixture.hostile->end();
    REQUIRE(fixture.findings.list().size() == 1);
    CHECK(fixture.findings.list().front().text == "n1 lists odd-0, whose versions do not fit");
}

TEST_CASE("a node that dials a forged member is reported", "[sim][hostile]") {
    HostileFixture fixture;
    fixture.cluster.join("n0", {"10.66.0.1:7946"});
    CHECK(fixture.findings.empty());
    fixture.cluster.join("n0", {"10.77.0.1:7946"});
    REQUIRE(fixture.findings.list().size() == 1);
    CHECK(fixture.findings.list().front().text == "n0 dialed 10.77.0.1:7946, where nobody has ever lived");
}
