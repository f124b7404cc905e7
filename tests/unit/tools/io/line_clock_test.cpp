#include "io/line_clock.hpp"

#include "support/catch.hpp"

using namespace std::chrono_literals;
using memberlist::tools::LineClock;

namespace {

// A system clock that the test sets.
struct HandClock {
    LineClock::Time time = LineClock::Time(1'000'000s);
    LineClock lines{[this] { return time; }};
};

}  // namespace

TEST_CASE("lines have the time of the system clock") {
    HandClock clock;
    CHECK(clock.lines.now() == clock.time);
    clock.time += 5ms;
    CHECK(clock.lines.now() == clock.time);
}

TEST_CASE("a small step back of the system clock does not change the order of lines") {
    HandClock clock;
    const auto before = clock.lines.now();
    clock.time -= 1s;
    CHECK(clock.lines.now() == before);
    clock.time += 1s + 1ms;
    CHECK(clock.lines.now() == before + 1ms);
}

TEST_CASE("after a jump forward that is taken back, lines have the right time again") {
    HandClock clock;
    const auto before = clock.lines.now();
    clock.time += 24h;
    CHECK(clock.lines.now() == before + 24h);
    clock.time = before + 10ms;
    CHECK(clock.lines.now() == before + 10ms);
    clock.time += 10ms;
    CHECK(clock.lines.now() == before + 20ms);
}
