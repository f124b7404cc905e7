#include "serf/pending_calls.hpp"

#include "support/catch.hpp"

namespace memberlist::serf::pending_calls_test {

using Kind = QueryReply::Kind;

DeliverReply reply_to(QueryId query, Kind kind) {
    DeliverReply reply{query, {}};
    reply.reply.kind = kind;
    return reply;
}

TEST_CASE("the completion of a leave is handed out once, and not called") {
    PendingCalls calls;
    int called = 0;
    calls.add(LamportTime{7}, [&](std::error_code) { ++called; });
    CHECK_FALSE(calls.take(8));
    Completion<> done = calls.take(7);
    CHECK_FALSE(calls.take(7));
    CHECK(called == 0);
    done({});
    CHECK(called == 1);
}

TEST_CASE("the handler of a query is handed out up to and including its last reply") {
    PendingCalls calls;
    calls.add(QueryId{1}, [](QueryId, const QueryReply&) {});
    CHECK(calls.handler_of(reply_to(QueryId{2}, Kind::end)) == nullptr);
    for (const Kind kind : {Kind::ack, Kind::answer, Kind::end})
        CHECK(calls.handler_of(reply_to(QueryId{1}, kind)) != nullptr);
    CHECK(calls.handler_of(reply_to(QueryId{1}, Kind::answer)) == nullptr);
}

TEST_CASE("closing hands out the open calls, and aborting ends each of them once") {
    PendingCalls calls;
    std::vector<std::error_code> leaves;
    std::vector<Kind> replies;
    calls.add(LamportTime{7}, [&](std::error_code error) { leaves.push_back(error); });
    calls.add(QueryId{1}, [&](QueryId, const QueryReply& reply) { replies.push_back(reply.kind); });
    CHECK_FALSE(calls.is_closed());
    PendingCalls open = calls.close();
    CHECK(calls.is_closed());
    CHECK_FALSE(calls.take(7));
    CHECK(calls.handler_of(reply_to(QueryId{1}, Kind::ack)) == nullptr);
    CHECK(leaves.size() + replies.size() == 0);
    open.abort();
    open.abort();
    CHECK(leaves == std::vector{make_error_code(Errc::shutting_down)});
    CHECK(replies == std::vector{Kind::end});
}

}  // namespace memberlist::serf::pending_calls_test
