#include "api/leave_steps.hpp"

#include "unit/messaging/bench.hpp"

namespace memberlist::api::leave_steps_test {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

// A leave whose endpoint the test plays. Its node's user messages wait until the test reports them.
struct Leaver : messaging::Bench, LeaveSteps::Host {
    OpId reserve() override { return open = OpId{++operations}; }
    void hand_over(OpId, Duration time_left) override { note("hand over", time_left); }
    void announce(OpId, Duration timeout) override { note("announce", timeout); }
    void cancel_in_endpoint(OpId id) override {
        done.emplace_back("cancel");
        const bool is_hand_over = done.at(done.size() - 2).starts_with("hand");
        steps.on_finish({.operation = id, .error = is_hand_over ? Errc::ok : Errc::operation_canceled});
    }
    void complete(endpoint::Finish finish) override { results.emplace(finish.operation, finish.error); }
    void note(const std::string& step, Duration time) {
        done.push_back(step + ' ' + std::to_string(time / 1ms));
    }

    OpId leave(Duration timeout) {
        const OpId id{++operations};
        steps.add_waiter(now, id, now, timeout);
        return id;
    }
    void end_step(Errc outcome = Errc::ok) {
        REQUIRE(steps.on_finish({.operation = open, .error = outcome}));
        pass({});
    }
    // Calls advance() only when next_deadline() asks for it.
    void pass(Duration time) {
        now += time;
        take_turn();
        if (steps.next_deadline(now) <= now) steps.advance(now);
        REQUIRE(steps.next_deadline(now) > now);
    }
    void post(messaging::Traffic traffic = messaging::Traffic::application) {
        node.send(now, {.to = member("b"), .message = message, .mode = SendMode::stream, .traffic = traffic});
    }
    void lose_member(bool has_left) { node.on_gone(now, {.node = member("b"), .graceful = has_left}); }
    std::string result_of(OpId id) const {
        const auto found = results.find(id);
        if (found == results.end()) return "open";
        const Error& error = found->second;
        return error.detail.empty() ? std::string(errc_name(static_cast<Errc>(error.code.value())))
                                    : error.detail;
    }

    struct SlowHandler : WaitingMessages::Host {
        TimePoint now() const override { return {}; }
        Duration time_in_callbacks() const override { return 1h; }
        bool has_unread_packets() const override { return false; }
        bool is_leaving() const override { return false; }
        void report(UserMessage&&) override {}
        void count_dropped(Errc, std::uint64_t) override {}
        void ask_for_turn() override {}
    } handler;
    const Logger log{};
    WaitingMessages waiting{handler, log, 500ms, 1 << 20};
    LeaveSteps steps{*this, node, waiting, config()};
    std::uint64_t operations = 0;
    OpId open{};
    Lines done;
    std::map<OpId, Error> results;
};

TEST_CASE_METHOD(Leaver, "a leave drains for half of its time, and gives each later step what is left") {
    post();
    const OpId id = leave(10s);
    pass(4'999ms);
    CHECK((done.empty() && !steps.is_past_draining()));
    pass(1ms);
    CHECK(steps.is_past_draining());
    pass(1s);
    end_step();
    CHECK(done == Lines{"hand over 5000", "announce 4000"});
    end_step();
    CHECK(result_of(id) == "the node has left, but has given up 1 post");
    CHECK((steps.was_announced() && !steps.is_under_way()));

    const OpId next = leave(no_timeout);
    end_step();
    end_step();
    CHECK(result_of(next) == "ok");
}

TEST_CASE_METHOD(Leaver, "a post that fails during a leave counts, unless its member leaves, too") {
    post();
    post(messaging::Traffic::background);
    const OpId id = leave(1min);
    std::string expected = "ok";
    SECTION("the member fails") {
        lose_member(false);
        expected = "the node has left, but has given up 1 post";
    }
    SECTION("the member leaves") { lose_member(true); }
    SECTION("we hear of its leave only after the post has failed") {
        lose_member(false);
        pass({});
        lose_member(true);
    }
    pass({});
    end_step();
    end_step();
    CHECK(result_of(id) == expected);
}

TEST_CASE_METHOD(Leaver, "a post whose failure has not been reported yet counts, too") {
    const OpId id = leave(1min);
    end_step();
    post();
    lose_member(false);
    steps.on_finish({.operation = open});
    steps.advance(now);
    CHECK(result_of(id) == "the node has left, but has given up 1 post");
}

TEST_CASE_METHOD(Leaver, "our own leave does not excuse a post to ourselves") {
    const OpId id = leave(1min);
    end_step();
    node.send(now, {.to = member("a"), .message = message});
    node.on_gone(now, {.node = member("a"), .graceful = true});
    steps.on_stopped();
    CHECK(node.lost_posts() == 1);
    CHECK(result_of(id) == "shutting_down");
}

TEST_CASE_METHOD(Leaver, "a later leave finishes the messages that have arrived since the first") {
    leave(10s);
    end_step();
    end_step();
    waiting.on_packet({});
    const OpId later = leave(10s);
    CHECK(steps.awaits_arrivals());
    end_step();
    end_step();
    CHECK(result_of(later) == "open");
}

TEST_CASE_METHOD(Leaver, "the shortest timeout bounds the first steps, and then ends only its own call") {
    post();
    const OpId patient = leave(1min);
    const OpId hasty = leave(2s);
    pass(1s);
    const OpId hastier = leave(500ms);
    end_step(Errc::timed_out);
    CHECK(done == Lines{"hand over 1000", "hand over 500", "announce 59000"});
    pass(500ms);
    const std::string lost = " has given up 1 post, the delegate's state, which no member has confirmed";
    CHECK(result_of(hastier) == "the leave is not gossiped yet, and the node" + lost);
    CHECK((result_of(hasty) == "open" && !steps.was_announced()));
    end_step();
    for (const OpId id : {hasty, patient}) CHECK(result_of(id) == "the node has left, but" + lost);
}

TEST_CASE_METHOD(Leaver, "the endpoint decides how the oldest call ends at its timeout") {
    const OpId first = leave(1s);
    end_step();
    const OpId second = leave(1min);
    pass(1s);
    CHECK(result_of(first) == "open");
    const bool is_gossiped = GENERATE(true, false);
    end_step(is_gossiped ? Errc::ok : Errc::timed_out);
    CHECK(result_of(first) == (is_gossiped ? "ok" : "timed_out"));
    CHECK(result_of(second) == "ok");
}

TEST_CASE_METHOD(Leaver, "a cancel hurries the leave only if no other call waits for it") {
    post();
    const OpId first = leave(10s);
    const OpId second = leave(10s);
    CHECK_FALSE(steps.cancel(now, OpId{99}));
    CHECK(steps.cancel(now, first));
    CHECK(done.empty());
    CHECK(steps.cancel(now, second));
    CHECK(done == Lines{"announce 10000", "cancel"});
    for (const OpId id : {first, second}) CHECK(result_of(id) == "operation_canceled");
    CHECK_FALSE(steps.is_under_way());
}

TEST_CASE_METHOD(Leaver, "a leave finishes the messages that had arrived when it was announced") {
    const OpId id = leave(10s);
    end_step();
    for (int i = 0; i < 2; ++i) waiting.on_packet({});
    CHECK(steps.awaits_arrivals());
    end_step();
    CHECK_FALSE(steps.awaits_arrivals());
    waiting.on_packet({});
    waiting.report_next();
    pass(9s);
    CHECK(result_of(id) == "open");
    SECTION("they are handled") {
        waiting.report_next();
        pass({});
        CHECK(result_of(id) == "ok");
    }
    SECTION("the time ends") {
        pass(1s);
        CHECK(result_of(id) == "the node has left, but has given up 1 received message");
    }
    SECTION("the node stops") {
        steps.on_stopped();
        CHECK(result_of(id) == "shutting_down");
    }
}

TEST_CASE_METHOD(Leaver, "a leave that is announced and has no backlog survives a shutdown") {
    const OpId id = leave(10s);
    end_step();
    const bool is_announced = GENERATE(true, false);
    steps.on_finish({.operation = open, .error = is_announced ? Errc::ok : Errc::shutting_down});
    steps.on_stopped();
    CHECK(result_of(id) == (is_announced ? "ok" : "shutting_down"));
}

}  // namespace memberlist::api::leave_steps_test
