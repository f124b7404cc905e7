// The Relay's memory and queue.
#include "messaging/relay.hpp"

#include "support/catch.hpp"

namespace memberlist::messaging {
namespace {

using namespace std::chrono_literals;
using Outcome = Relay::Outcome;

std::vector<Bytes> take_once(Relay& relay) {
    std::vector<Bytes> taken;
    relay.take(3, 1400, 1, taken);
    return taken;
}

Outcome add_at(Relay& relay, Duration time, std::string_view text) {
    relay.expire(TimePoint{} + time);
    return relay.add(TimePoint{} + time, 0, as_bytes(text));
}

TEST_CASE("a message is relayed again only after a minute without it", "[api][relay]") {
    Relay relay(16, 1000);
    CHECK(add_at(relay, 0s, "x") == Outcome::queued);
    CHECK(take_once(relay) == std::vector<Bytes>{to_bytes("x")});
    for (const auto time : {1s, 60s, 119s}) CHECK(add_at(relay, time, "x") == Outcome::repeated);
    CHECK(take_once(relay).empty());
    CHECK(add_at(relay, 179s, "x") == Outcome::queued);
    CHECK(relay.relayed() == 2);
    CHECK(relay.dropped() == 0);
}

TEST_CASE("a relay whose memory is full refuses new messages and forgets none", "[api][relay]") {
    Relay relay(2, 1000);
    CHECK(add_at(relay, 0s, "a") == Outcome::queued);
    CHECK(add_at(relay, 0s, "b") == Outcome::queued);
    CHECK(take_once(relay).size() == 2);
    CHECK(add_at(relay, 1s, "c") == Outcome::memory_full);
    CHECK(add_at(relay, 2s, "a") == Outcome::repeated);
    CHECK(relay.dropped() == 1);
    CHECK(add_at(relay, 60s, "c") == Outcome::queued);
}

TEST_CASE("a relay drops a message that is too large or waits too long", "[api][relay]") {
    Relay relay(16, 4);
    CHECK(add_at(relay, 0s, "large") == Outcome::too_large);
    CHECK(add_at(relay, 0s, "old") == Outcome::queued);
    CHECK(add_at(relay, 10s, "new") == Outcome::queued);
    CHECK(take_once(relay) == std::vector<Bytes>{to_bytes("new")});
    CHECK(relay.dropped() == 2);
}

TEST_CASE("a relay queues at most 2 MiB", "[api][relay]") {
    Relay relay(65'536, 1400);
    for (int i = 1000; i < 6000; ++i) add_at(relay, 0s, std::to_string(i) + std::string(1020, 'x'));
    std::size_t queued = 0;
    while (!take_once(relay).empty()) ++queued;
    CHECK(queued > 1900);
    CHECK(queued <= 2048);
    CHECK(relay.dropped() == 5000 - queued);
}

TEST_CASE("relayed messages keep the order of their packet, and later packets come first", "[api][relay]") {
    Relay relay(16, 1000);
    relay.add({}, 1, as_bytes("b"));
    relay.add({}, 1, as_bytes("a"));
    relay.add({}, 2, as_bytes("d"));
    relay.add({}, 2, as_bytes("c"));
    CHECK(relay.size() == 4);
    CHECK(take_once(relay) == std::vector{to_bytes("d"), to_bytes("c"), to_bytes("b"), to_bytes("a")});
}

}  // namespace
}  // namespace memberlist::messaging
