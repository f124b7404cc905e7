// scripts/papers --quick, which ctest runs, checks the other experiments of the papers.
#include "sim/experiments/lifeguard.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

TEST_CASE("Lifeguard's anomalies are seen by the healthy members, and last as long as they should", "[sim]") {
    const papers::Anomalies anomalies{.members = 2, .length = 16s};
    for (const papers::Detection& detection : papers::run_threshold({}, anomalies, 1)) {
        REQUIRE(detection.first);
        REQUIRE(detection.full);
        CHECK(*detection.first > 10s);  // the shortest suspicion
        CHECK(*detection.first <= *detection.full);
        CHECK(*detection.full < 16s);
    }
}
