// Serf's async_ functions, on virtual time.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>

#include "serf/asio.hpp"
#include "serf/core/config.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::serf_calls_test {
namespace {

// The nodes n0, n1, ..., and a context for the handlers.
struct Cluster {
    explicit Cluster(std::size_t size) : nodes(cluster(network, size)) {}

    // Returns a token that stores the outcome, with its detail. `signal` cancels the operation.
    template <class Value>
    auto into(std::optional<Result<Value>>& outcome) {
        const auto store = [&outcome](Result<Value> result) {
            REQUIRE_FALSE(outcome.has_value());
            outcome = std::move(result);
        };
        return with_detail(asio::bind_cancellation_slot(signal.slot(), asio::bind_executor(context, store)));
    }
    // Lets time pass until `outcome` is there, and returns how long that took.
    template <class Outcome>
    Duration await(const std::optional<Outcome>& outcome) {
        const TimePoint begin = network.now();
        const auto is_there = [&] {
            context.restart();
            context.poll();
            return outcome.has_value();
        };
        REQUIRE(network.run_until(is_there, 1h));
        return network.now() - begin;
    }
    void cancel() { signal.emit(asio::cancellation_type::terminal); }
    void answer_at(std::size_t index) {
        network.run_for(1s);
        TestNode& node = nodes.at(index);
        REQUIRE(node.serf.respond(node.notes->queries.back(), as_bytes("yes")));
    }
    Serf& first() { return nodes.at(0).serf; }

    asio::cancellation_signal signal;
    asio::io_context context;
    Network network;
    std::vector<TestNode> nodes;
};

QueryOptions for_a_minute() { return {.nodes = {}, .tags = {}, .wants_acks = true, .timeout = 1min}; }

TEST_CASE("async_join() makes a Serf member, which gets no old events") {
    Cluster all(1);
    REQUIRE(all.first().user_event("old"));
    all.network.run_for(5s);
    const TestNode late = create(all.network, named("late"));
    const LamportTime before = all.first().stats().member_time;
    std::optional<Result<JoinSummary>> joined;
    async_join(late.serf, {"n0"}, no_timeout, all.into(joined));
    all.await(joined);
    CHECK(joined->value().joined == 1);
    REQUIRE(all.first().user_event("new"));
    all.network.run_for(5s);
    CHECK(late.notes->events == std::vector<std::string>{"new "});
    CHECK(all.first().stats().member_time > before);  // only an announcement advances it
}

TEST_CASE("async_join() of Serf says why it fails, and can be canceled") {
    Cluster all(1);
    const TestNode late = create(all.network, named("late"));
    all.network.partition({"late"});
    std::optional<Result<JoinSummary>> failed;
    async_join(late.serf, {"n0"}, 2s, all.into(failed));
    CHECK(all.await(failed) == 2s);
    CHECK(failed->error().code == Errc::join_failed);
    CHECK(failed->error().detail.find("n0") != std::string::npos);

    std::optional<Result<JoinSummary>> canceled;
    async_join(late.serf, {"n0"}, 2s, all.into(canceled));
    all.cancel();
    CHECK(all.await(canceled) == 0s);
    CHECK(canceled->error().code == Errc::operation_canceled);
}

TEST_CASE("async_wait_until_ready() of Serf waits for the seeds") {
    Cluster all(1);
    Config config = named("late");
    config.node.seeds = {"n0"};
    const TestNode late = create(all.network, config);
    all.network.partition({"late"});
    std::optional<Result<void>> early;
    async_wait_until_ready(late.serf, 1s, all.into(early));
    all.await(early);
    CHECK(early->error().code == Errc::timed_out);

    all.network.heal();
    std::optional<Result<void>> ready;
    async_wait_until_ready(late.serf, no_timeout, all.into(ready));
    all.await(ready);
    CHECK(*ready);
    CHECK(status_of(late, "n0") == MemberStatus::alive);
}

TEST_CASE("after async_leave(), the others list the node as left") {
    const Duration timeout = GENERATE(Duration(no_timeout), Duration(1min), Duration::max());
    Cluster all(3);
    std::optional<Result<void>> left;
    async_leave(all.first(), timeout, all.into(left));
    CHECK(all.await(left) < 5s);
    CHECK(*left);
    all.first().shutdown();
    all.network.run_for(1min);
    CHECK(status_of(all.nodes[1], "n0") == MemberStatus::left);
}

TEST_CASE("a leave goes on after the timeout or the cancellation of async_leave()") {
    const bool cancels = GENERATE(true, false);
    Cluster all(3);
    std::optional<Result<void>> left;
    async_leave(all.first(), 10ms, all.into(left));
    if (cancels) all.cancel();
    CHECK(all.await(left) == (cancels ? 0ms : 10ms));
    CHECK(left->error().code == (cancels ? Errc::operation_canceled : Errc::timed_out));
    all.network.run_for(10s);
    all.await(left);
    CHECK(status_of(all.nodes[1], "n0") == MemberStatus::left);
}

TEST_CASE("async_leave() with a negative timeout does not leave") {
    Cluster all(2);
    std::optional<Result<void>> left;
    async_leave(all.first(), -1s, all.into(left));
    all.await(left);
    CHECK(left->error().code == Errc::invalid_argument);
    all.network.run_for(10s);
    CHECK(status_of(all.nodes[1], "n0") == MemberStatus::alive);
}

TEST_CASE("a join does not call off an async_leave()") {
    Cluster all(3);
    std::optional<Result<void>> left;
    async_leave(all.first(), no_timeout, all.into(left));
    CHECK(all.first().join({"n1"}).error().code == Errc::shutting_down);
    all.await(left);
    CHECK(left->has_value());
}

TEST_CASE("async_set_tags() announces tags, even if canceled, and refuses too many") {
    Cluster all(3);
    const auto state_at_others = [&] { return all.nodes[1].serf.find_member("n0")->tags.at("state"); };
    std::optional<Result<void>> set;
    async_set_tags(all.first(), {{"state", "busy"}}, all.into(set));
    all.await(set);
    CHECK(*set);
    CHECK(state_at_others() == "busy");

    std::optional<Result<void>> canceled;
    async_set_tags(all.first(), {{"state", "idle"}}, all.into(canceled));
    all.cancel();
    all.await(canceled);
    CHECK(canceled->error().code == Errc::operation_canceled);
    all.network.run_for(5s);
    CHECK(state_at_others() == "idle");

    std::optional<Result<void>> refused;
    async_set_tags(all.first(), {{"state", std::string(600, 'x')}}, all.into(refused));
    all.await(refused);
    CHECK(refused->error().code == Errc::message_too_large);
    CHECK(refused->error().detail.find("512") != std::string::npos);
}

TEST_CASE("async_query() ends with enough answers, or else at its deadline") {
    const std::size_t enough = GENERATE(0U, 1U, 2U, 3U);
    Cluster all(4);
    const TimePoint begin = all.network.now();
    std::optional<Result<QueryReplies>> replies;
    async_query(all.first(), "load", "text", for_a_minute(), enough, all.into(replies));
    all.answer_at(1);
    REQUIRE(all.nodes[2].serf.respond(all.nodes[2].notes->queries.back(), as_bytes("yes")));
    all.await(replies);
    CHECK(all.nodes[1].notes->queries.back().payload == to_bytes(as_bytes("text")));
    CHECK(replies->value().acks.size() == 4);
    CHECK(replies->value().answers.size() == (enough == 1 ? 1 : 2));
    CHECK((all.network.now() - begin == 1min) == (enough == 0 || enough == 3));
}

TEST_CASE("the parameter of async_query() wins over QueryOptions::enough, unless it is zero") {
    const std::size_t enough = GENERATE(0U, 2U);
    Cluster all(4);
    QueryOptions options = for_a_minute();
    options.enough = 1;
    std::optional<Result<QueryReplies>> replies;
    async_query(all.first(), "load", "", options, enough, all.into(replies));
    all.answer_at(1);
    REQUIRE(all.nodes[2].serf.respond(all.nodes[2].notes->queries.back(), as_bytes("yes")));
    all.await(replies);
    CHECK(replies->value().answers.size() == (enough == 0 ? 1 : 2));
}

TEST_CASE("queries that have enough answers or are canceled do not count as open") {
    const bool cancels = GENERATE(true, false);
    Cluster all(0);
    Config config = named("a");
    config.on_event = [](Serf& node, const Event& event) {
        if (const auto* query = std::get_if<Query>(&event)) std::ignore = node.respond(*query, {});
    };
    const Serf node = create_in(all.network, config).value();
    const QueryOptions options{.nodes = {"a"}, .tags = {}, .timeout = 1h};
    for (std::size_t i = 0; i <= CoreLimits::open_queries; ++i) {
        std::optional<Result<QueryReplies>> replies;
        async_query(node, "load", "", options, cancels ? 0 : 1, all.into(replies));
        if (cancels) all.cancel();
        all.await(replies);
        REQUIRE((cancels ? replies->error().code == Errc::operation_canceled : replies->has_value()));
        all.network.run_for(100ms);
    }
}

TEST_CASE("async_query() refuses what query() refuses, and says why") {
    Cluster all(1);
    std::optional<Result<QueryReplies>> replies;
    async_query(all.first(), "_serf_own", "", {}, 0, all.into(replies));
    CHECK(all.await(replies) == 0s);
    CHECK(replies->error().code == Errc::invalid_argument);
    CHECK(replies->error().detail.find("_serf_") != std::string::npos);
}

TEST_CASE("a query that a shutdown cuts off reports that, with the replies so far") {
    Cluster all(2);
    std::optional<std::pair<std::error_code, QueryReplies>> outcome;
    const auto store = [&](std::error_code error, QueryReplies replies) {
        outcome = {error, std::move(replies)};
    };
    async_query(all.first(), "load", "", for_a_minute(), 0, asio::bind_executor(all.context, store));
    all.answer_at(1);
    all.network.run_for(1s);
    all.first().shutdown();
    all.await(outcome);
    CHECK(outcome->first == Errc::shutting_down);
    CHECK(outcome->second.answers.contains("n1"));
}

TEST_CASE("a canceled async_next() of a channel leaves the event queued") {
    Cluster all(0);
    EventChannel events;
    std::optional<Result<EventChannel::Record>> canceled;
    async_next(events, all.into(canceled));
    all.cancel();
    all.await(canceled);
    CHECK(canceled->error().code == Errc::operation_canceled);

    std::optional<Result<EventChannel::Record>> overtaken;
    async_next(events, all.into(overtaken));
    Config config = named("a");
    config.events = events;
    const Serf node = create_in(all.network, config).value();
    all.network.run_for(1s);
    all.cancel();
    all.await(overtaken);
    CHECK(overtaken->error().code == Errc::operation_canceled);

    std::optional<Result<EventChannel::Record>> read;
    async_next(events, all.into(read));
    all.await(read);
    CHECK(read->value().sequence == 1);
}

}  // namespace
}  // namespace memberlist::serf::serf_calls_test
