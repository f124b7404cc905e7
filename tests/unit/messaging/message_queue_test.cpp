#include "messaging/message_queue.hpp"

#include "support/catch.hpp"

namespace memberlist::messaging::message_queue_test {

using namespace std::chrono_literals;

TEST_CASE("only an assumed deadline is extended, and its message expires at the new one") {
    std::deque<Outcome> outcomes;
    MessageQueue queue{outcomes};
    queue.add(1, {.to = {}, .message = {}, .deadline = TimePoint(1s), .is_deadline_assumed = true});
    queue.add(2, {.to = {}, .message = {}, .deadline = TimePoint(1s)});

    queue.extend_assumed(TimePoint(1s), TimePoint(5s));
    queue.expire(TimePoint(1s));
    REQUIRE(outcomes.size() == 1);
    CHECK(outcomes.back().message_id == 2);
    CHECK(queue.next_deadline() == TimePoint(5s));

    queue.expire(TimePoint(5s));
    CHECK(outcomes.back().message_id == 1);
    CHECK(queue.empty());
}

}  // namespace memberlist::messaging::message_queue_test
