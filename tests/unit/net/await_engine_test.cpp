#include "net/await_engine.hpp"

#include "net/given_executor.hpp"
#include "support/catch.hpp"

namespace memberlist::net::await_engine_test {

using namespace std::chrono_literals;

// An engine whose time passes only while the caller waits.
struct FakeEngine final : Engine {
    const SocketAddress& bound_address() const override { return address; }
    const endpoint::StreamLimits& stream_limits() const override { return limits; }
    TimePoint now() const override { return TimePoint(waited); }
    Result<void> start(const std::shared_ptr<void>&) override { return {}; }
    void post(Completion<> command) override {
        if (waited < runs_until) command({});
    }
    void shutdown() override {}
    bool must_not_wait() const override { return false; }
    std::shared_ptr<const GivenExecutor> given_executor() const override { return executor; }
    std::uint64_t running_callback() const override {
        return callback_time == 0s ? 0 : static_cast<std::uint64_t>(waited / callback_time) + 1;
    }
    bool runs_by_itself() const override { return true; }
    void run_until(FunctionRef<bool()>) override {}
    void step(Input) override {}

    // Waits for an operation that takes an hour. Returns the whole seconds that this has taken.
    std::int64_t wait(GiveUp give_up, Duration timeout = no_timeout) {
        result =
            await_engine(*this, timeout, give_up, [this](Duration time) { return (waited += time) >= 1h; });
        return waited / 1s;
    }

    SocketAddress address;
    endpoint::StreamLimits limits;
    std::shared_ptr<const GivenExecutor> executor;
    Duration callback_time{};
    Duration runs_until{};
    Duration waited{};
    Result<void> result;
};

TEST_CASE("a call without a timeout gives up after one long callback, but not after many short ones") {
    FakeEngine engine;
    engine.callback_time = 1min;
    engine.limits.timeout = 1s;
    SECTION("after ten seconds") {
        CHECK(engine.wait(GiveUp::if_stuck) == 10);
        CHECK(engine.result.error().detail.starts_with("the node's thread is stuck"));
    }
    SECTION("after a longer tcp_timeout") {
        engine.limits.timeout = 30s;
        CHECK(engine.wait(GiveUp::if_stuck_or_not_run) == 30);
    }
    SECTION("not if it has a timeout") { CHECK(engine.wait(GiveUp::if_stuck, 2h) == 3'600); }
    SECTION("not if it must wait") { CHECK(engine.wait(GiveUp::never) == 3'600); }
    SECTION("not without a long callback") {
        engine.callback_time = GENERATE(0s, 9s);
        CHECK(engine.wait(GiveUp::if_stuck) == 3'600);
    }
}

TEST_CASE("a call that needs a running context gives up when none has run for tcp_timeout") {
    FakeEngine engine;
    engine.executor = std::make_shared<GivenExecutor>();
    engine.limits.timeout = 3s;
    SECTION("from the start, or later") {
        engine.runs_until = GENERATE(0s, 20s);
        CHECK(engine.wait(GiveUp::if_stuck_or_not_run) == engine.runs_until / 1s + 3);
        CHECK(engine.result.error().detail.starts_with("no thread has run"));
    }
    SECTION("other calls wait") { CHECK(engine.wait(GiveUp::if_stuck) == 3'600); }
}

}  // namespace memberlist::net::await_engine_test
