#include "serf/core/coordinates.hpp"

#include <limits>

#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::serf;
using namespace std::chrono_literals;

TEST_CASE("coordinates move as in Go's library") {
    // Computed by Serf v0.11.0.
    struct Step {
        Duration round_trip;
        double position, error, adjustment, height;
    };
    const std::vector<Step> steps{
        {20ms, -0.00124749990156, 1.374875, 0.000218250125, 1.24949982249e-05},
        {25ms, -0.00286295867921, 1.27511394088, 0.000521032997187, 1.57259119439e-05},
        {15ms, -0.00361998637873, 1.16649250212, 0.000679852317697, 1.72399624267e-05},
    };
    Rng rng(1);
    Coordinates coordinates(rng);
    RoundTrips known;
    Coordinate other;
    other.position[0] = 0.010;
    for (const Step& step : steps) {
        REQUIRE(coordinates.update(other, step.round_trip, known));
        const Coordinate& ours = coordinates.ours();
        CHECK(ours.position[0] == Approx(step.position).epsilon(1e-11));
        CHECK(ours.error == Approx(step.error).epsilon(1e-11));
        CHECK(ours.adjustment == Approx(step.adjustment).epsilon(1e-11));
        CHECK(ours.height == Approx(step.height).epsilon(1e-11));
    }
}

TEST_CASE("a coordinate that is no number, and a round trip that is too long, change nothing") {
    Rng rng(1);
    Coordinates coordinates(rng);
    RoundTrips known;
    Coordinate odd;
    odd.height = std::numeric_limits<double>::quiet_NaN();
    CHECK_FALSE(coordinates.update(odd, 1ms, known));
    CHECK_FALSE(coordinates.update({}, 11s, known));
    CHECK_FALSE(coordinates.update({}, -1ms, known));
    CHECK(coordinates.ours() == Coordinate());
    CHECK(odd.distance_to({}) == 24h);
}

TEST_CASE("hostile coordinates cannot end the search for our place") {
    Rng rng(1);
    Coordinates coordinates(rng);
    RoundTrips known;
    Coordinate far;
    far.position.fill(1e300);
    for (int i = 0; i < 100; ++i) coordinates.update(far, 1ms, known);
    for (int i = 0; i < 300; ++i) coordinates.update({}, 10ms, known);
    CHECK(coordinates.ours().distance_to({}) < 1s);
}

TEST_CASE("a coordinate that is missing, cut off, or of another version or dimension is not read") {
    Bytes payload = encode_coordinate({});
    REQUIRE(decode_coordinate(payload));
    SECTION("missing") { payload.clear(); }
    SECTION("cut off") { payload.pop_back(); }
    SECTION("another version") { ++payload.front(); }
    SECTION("seven dimensions") {
        const auto list_of_eight = std::find(payload.begin(), payload.end(), 0x98);
        --*list_of_eight;
        payload.erase(list_of_eight + 1, list_of_eight + 10);
    }
    CHECK_FALSE(decode_coordinate(payload));
}
