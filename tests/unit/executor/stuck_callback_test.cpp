// Blocking calls while a callback holds up the node.
#include <future>

#include "unit/executor/server.hpp"

namespace memberlist::test::stuck_callback_test {
namespace {

TEST_CASE(
    "calls under a lock that a callback wants give up, their sends are dropped, and the leave proceeds") {
    std::mutex mutex;
    LoopbackNode peer("peer");
    // With a clock of its own, the node sends reliable messages on its thread.
    struct SteadyClock final : Clock {
        TimePoint now() override { return TimePoint(std::chrono::steady_clock::now().time_since_epoch()); }
    };
    Config config = quick_config("a");
    config.clock = std::make_shared<SteadyClock>();
    Memberlist node = Memberlist::create(config).value();
    REQUIRE(node.join(peer.address()));
    std::unique_lock lock(mutex);
    node.defer([&](std::error_code) { const std::lock_guard wanted(mutex); });

    const TimePoint began = node.now();
    auto leaving = std::async(std::launch::async, [&] { return node.leave(1ms); });
    const Result<void> sent = node.send_reliable(peer->local_node(), as_bytes("text"), 1ms);
    CHECK(node.now() - began >= 5s);
    for (const Result<void>& result : {sent, leaving.get()}) {
        REQUIRE_FALSE(result);
        CHECK(result.error().code == Errc::timed_out);
        CHECK(result.error().detail.find("lock") != std::string::npos);
    }

    lock.unlock();
    CHECK(eventually([&] { return peer->member_count() == 1; }));
    node.shutdown();
    CHECK(node.stats().user_messages_sent == 0);
}

// Stands still for the node, but lets a day pass with each reading by the test's thread.
struct CallersClock final : Clock {
    TimePoint now() override {
        const bool is_caller = is_running && std::this_thread::get_id() == caller;
        return TimePoint(24h * (is_caller ? ++days : days.load()));
    }
    const std::thread::id caller = std::this_thread::get_id();
    std::atomic<bool> is_running = false;
    std::atomic<int> days = 1;
};

TEST_CASE("a call without a timeout gives up under a lock that a callback wants, and its send is dropped") {
    const auto clock = std::make_shared<CallersClock>();
    std::atomic<int> handled = 0;
    std::mutex mutex;
    Config config = quick_config("a");
    config.clock = clock;
    config.on_message["news"] = [&](const TopicMessage&) { ++handled; };
    Memberlist node = Memberlist::create(config).value();
    REQUIRE(node.send("a", "news", "first"));
    std::unique_lock lock(mutex);
    node.defer([&](std::error_code) { const std::lock_guard wanted(mutex); });

    clock->is_running = true;
    const Error error = node.send("a", "news", "dropped").error();
    clock->is_running = false;
    CHECK(error.code == Errc::timed_out);
    CHECK(error.detail.starts_with("the node's thread is stuck"));
    lock.unlock();
    CHECK(node.send("a", "news", "last"));
    CHECK(handled == 2);
    node.shutdown();
}

TEST_CASE("request_owner() outlasts a filter that is running, and keeps nothing of it") {
    const auto clock = std::make_shared<CallersClock>();
    Server server;
    Config config = echoing("a");
    config.clock = clock;
    Memberlist node = server.create(config);
    std::thread runner([&] { server.context.run(); });
    std::promise<void> returned;
    const std::future<void> end_of_call = returned.get_future();
    const auto has_outlived_call = std::make_shared<std::atomic<bool>>(false);

    const auto reply = node.request_owner("key", "echo", "text", 1h, [&, has_outlived_call](const Node&) {
        clock->is_running = true;
        *has_outlived_call = end_of_call.wait_for(2s) == std::future_status::ready;
        return true;
    });
    CHECK(has_outlived_call.use_count() == 1);
    returned.set_value();
    node.shutdown();
    runner.join();
    CHECK_FALSE(*has_outlived_call);
    // On a busy machine, the filter may end before the caller has given up.
    const bool has_given_up = !reply && reply.error().detail.find("run()") != std::string::npos;
    if (has_given_up) CHECK(node.stats().requests == 0);
}

}  // namespace
}  // namespace memberlist::test::stuck_callback_test
