#include "messaging/early_messages.hpp"

#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::messaging;
using namespace std::chrono_literals;

namespace {

bool hold(EarlyMessages& early, TimePoint now, const std::string& sender, std::size_t bytes) {
    UserMessage message{Bytes(bytes), {}};
    return early.hold(now, sender, message);
}

}  // namespace

TEST_CASE("early messages wait for their sender, in order, but not for long") {
    EarlyMessages early;
    for (const std::size_t bytes : {1U, 2U, 3U})
        CHECK(hold(early, TimePoint(1s), bytes == 2 ? "b" : "a", bytes));
    const auto taken = early.take("a");
    REQUIRE(taken.size() == 2);
    CHECK(taken[0].payload.size() == 1);
    CHECK(taken[1].payload.size() == 3);
    CHECK(early.expire(TimePoint(3s - 1ns)).empty());
    const auto expired = early.expire(TimePoint(3s));
    REQUIRE(expired.size() == 1);
    CHECK(expired[0].sender == "b");
    CHECK(early.take("b").empty());
}

TEST_CASE("early messages are bounded in number and bytes, and make room when they go") {
    EarlyMessages early;
    for (std::size_t i = 0; i < EarlyMessages::messages_max; ++i) REQUIRE(hold(early, {}, "many", 1));
    CHECK_FALSE(hold(early, {}, "one too many", 1));
    early.take("many");
    CHECK(hold(early, {}, "large", EarlyMessages::bytes_max));
    CHECK_FALSE(hold(early, {}, "too large", 1));
    early.expire(TimePoint(1h));
    CHECK(hold(early, {}, "large again", EarlyMessages::bytes_max));
}
