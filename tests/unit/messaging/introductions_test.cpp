#include "messaging/introductions.hpp"

#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::introductions_test {

struct Newcomer : Bench {
    Newcomer() { node.on_joined(now, "b"); }
    // Returns the number of introductions so far.
    std::size_t post(SendMode mode = SendMode::packet, Traffic traffic = Traffic::application) {
        node.send(now, {.to = member("b"), .message = message, .mode = mode, .traffic = traffic});
        take_turn();
        return host.introduced.size();
    }
};

TEST_CASE_METHOD(Newcomer, "a member is told of us once, whichever path our first message takes") {
    const SendMode mode = GENERATE(SendMode::packet, SendMode::stream, SendMode::automatic);
    CHECK(post(mode) == 1);
    node.on_joined(now, "c");
    CHECK(post(mode) == 1);
}

TEST_CASE_METHOD(Newcomer, "there is no introduction long after a join, or for the library's own messages") {
    CHECK(post(SendMode::packet, Traffic::background) == 0);
    now += Introductions::time_of_news;
    CHECK(post() == 0);
}

TEST_CASE_METHOD(Newcomer, "a member is told again after its return, or ours") {
    REQUIRE(post() == 1);
    const std::string name = GENERATE("a", "b");
    node.on_gone(now, {.node = member(name), .graceful = true});
    node.on_joined(now, name);
    CHECK(post() == 2);
}

}  // namespace memberlist::messaging::introductions_test
