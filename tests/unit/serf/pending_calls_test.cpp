#include "serf/pending_calls.hpp"

#include "support/catch.hpp"

namespace memberlist::serf::pending_calls_test {

using Kind = QueryReply::Kind;

DeliverReply reply_to(QueryId query, Kind kind) {
    DeliverReply reply{query, {}};
    reply.reply.kind = kind;
    return reply;
}

TEST_CASE("the operation that waits for an intent is handed out once") {
    PendingCalls calls;
    calls.add(LamportTime{7}, OpId{3});
    CHECK(calls.take(8) == OpId{});
    CHECK(calls.take(7) == OpId{3});
    CHECK(calls.take(7) == OpId{});
}

TEST_CASE("the handler of a query is handed out up to and including its last reply") {
    PendingCalls calls;
    calls.add(QueryId{1}, [](const QueryReply&) {});
    CHECK(calls.handler_of(reply_to(QueryId{2}, Kind::end)) == nullptr);
    for (const Kind kind : {Kind::ack, Kind::answer, Kind::end})
        CHECK(calls.handler_of(reply_to(QueryId{1}, kind)) != nullptr);
    CHECK(calls.handler_of(reply_to(QueryId{1}, Kind::answer)) == nullptr);
}

TEST_CASE("closing hands out the open calls, and aborting ends each query once") {
    PendingCalls calls;
    std::vector<Kind> replies;
    calls.add(LamportTime{7}, OpId{3});
    calls.add(QueryId{1}, [&](const QueryReply& reply) { replies.push_back(reply.kind); });
    CHECK_FALSE(calls.is_closed());
    PendingCalls open = calls.close();
    CHECK(calls.is_closed());
    CHECK(calls.take(7) == OpId{});
    CHECK(calls.handler_of(reply_to(QueryId{1}, Kind::ack)) == nullptr);
    CHECK(replies.empty());
    open.abort();
    open.abort();
    CHECK(replies == std::vector{Kind::end});
}

}  // namespace memberlist::serf::pending_calls_test
