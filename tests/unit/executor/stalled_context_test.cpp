// Blocking calls while no thread runs the node.
#include <asio/post.hpp>
#include <future>

#include "unit/executor/server.hpp"
#include "unit/net/silent_listener.hpp"

namespace memberlist::test::stalled_context_test {
namespace {

template <class T>
bool blames_context(const Result<T>& result, Errc code = Errc::timed_out) {
    return !result && result.error().code == code && result.error().detail.find("run()") != std::string::npos;
}

// A clock that stands still until the test lets a day pass with each reading.
struct RunawayClock final : Clock {
    TimePoint now() override { return TimePoint(24h * (is_running ? ++days : days.load())); }
    std::atomic<bool> is_running = false;
    std::atomic<int> days = 1;
};

TEST_CASE("each call with a timeout ends although no thread runs the node, which goes on later") {
    Server server;
    Memberlist node = server.create(echoing("a"));
    server.poll();
    bool was_filter_called = false;
    CHECK(blames_context(node.request("a", "echo", "text", 1ms)));
    CHECK(blames_context(node.request_owner("key", "echo", "text", 1ms,
                                            [&](const Node&) { return was_filter_called = true; })));
    CHECK(blames_context(node.send("a", "news", "text", SendMode::stream, 1ms)));
    CHECK(blames_context(node.ping(node.local_node(), 1ms)));
    CHECK(blames_context(node.table("t").sync(1ms)));
    CHECK(blames_context(node.set_metadata(to_bytes("new"), 1ms)));
    CHECK(node.wait_until_ready(1ms));
    CHECK(blames_context(node.leave(1ms)));
    CHECK(server.run_until([&] { return node.member_count() == 0; }));
    CHECK(as_text(node.local_node().meta) == "new");
    CHECK_FALSE(was_filter_called);
}

TEST_CASE("in a program with one thread, send() fails instead of hanging, and sends nothing later") {
    Server server;
    int handled = 0;
    std::vector<std::string> warnings;
    Config config = quick_config("a");
    config.tcp_timeout = 100ms;
    config.on_message["news"] = [&](const TopicMessage&) { ++handled; };
    config.log_level = LogLevel::warn;
    config.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    Memberlist node = server.create(config);
    const bool is_in_handler = GENERATE(true, false);
    Result<void> sent;
    const auto send = [&] { sent = node.send("a", "news", "text"); };
    server.poll();
    is_in_handler ? asio::post(server.context, send) : send();
    server.poll();
    CHECK((is_in_handler ? sent.error().code == Errc::would_deadlock : blames_context(sent)));
    CHECK(handled == 0);
    CHECK(std::ranges::count_if(warnings,
                                [](const auto& line) { return line.starts_with("send() has failed"); }) == 1);
}

TEST_CASE("send() on another thread than the context's is confirmed") {
    Server server;
    Config config = quick_config("a");
    config.on_message["news"] = [](const TopicMessage&) {};
    Memberlist node = server.create(config);
    server.poll();
    std::thread runner([&] { server.context.run(); });
    CHECK(node.send("a", "news", "text"));
    CHECK(node.send("a", "other", "text").error().code == Errc::unhandled_topic);
    node.shutdown();
    runner.join();
}

TEST_CASE("a caller does not give up before its timeout") {
    Server server;
    Memberlist node = server.create(quick_config("a"));
    const TimePoint began = node.now();
    CHECK(blames_context(node.leave(1500ms)));
    CHECK(node.now() - began >= 1500ms);
}

TEST_CASE("a node with seeds is not ready before its context has run") {
    const SilentListener seed;
    Server server;
    Config config = quick_config("a");
    config.seeds = {seed.address()};
    CHECK(blames_context(server.create(config).wait_until_ready(1ms)));
}

TEST_CASE("a join that has failed before it began never dials") {
    const LoopbackNode seed("seed");
    Server server;
    Memberlist node = server.create(quick_config("a"));
    CHECK(blames_context(node.join(seed.address(), 1ms), Errc::join_failed));
    server.poll();
    CHECK(node.stats().streams_dialed == 0);
}

TEST_CASE("a join keeps its partial success if the context stalls") {
    const LoopbackNode seed("seed");
    SilentListener silent;
    const auto clock = std::make_shared<RunawayClock>();
    Server server;
    Config config = quick_config("a");
    config.clock = clock;
    config.limits.join_parallel = 1;  // so the second seed is dialed when the first has been joined
    Memberlist node = server.create(config);
    auto joining = std::async(std::launch::async, [&] {
        return node.join(std::vector{seed.address(), silent.address()}, 1h);
    });
    std::thread runner([&] { server.context.run(); });
    silent.wait_for_request();
    server.context.stop();
    runner.join();
    clock->is_running = true;

    const JoinSummary summary = joining.get().value();
    CHECK(summary.joined == 1);
    REQUIRE(summary.failures().size() == 1);
    CHECK(summary.failures()[0].error.code == Errc::timed_out);
}

TEST_CASE("Serf's calls end although no thread runs the node, which goes on later") {
    Server server;
    serf::Config config = serf_config("a");
    config.broadcast_timeout = config.leave_propagate_delay = 1ms;
    serf::Serf node = server.create(config);
    CHECK(blames_context(
        node.query("load", {}, {.nodes = {}, .tags = {}, .wants_acks = true, .timeout = 1ms})));
    CHECK(blames_context(node.list_keys()));
    CHECK(blames_context(node.set_tags({{"role", "web"}})));
    CHECK(blames_context(node.remove_failed_node("b")));
    CHECK(blames_context(node.leave()));
    CHECK(server.run_until([&] { return node.find_member("a")->status == serf::MemberStatus::left; }));
}

TEST_CASE("a query keeps its replies if the context stalls") {
    const auto clock = std::make_shared<RunawayClock>();
    Server server;
    serf::Config config = serf_config("a");
    config.node.clock = clock;
    serf::Serf node = server.create(config);
    auto asking = std::async(std::launch::async, [&] {
        return node.query("load", {}, {.nodes = {}, .tags = {}, .wants_acks = true, .timeout = 1h});
    });
    CHECK(server.run_until([&] { return node.memberlist().stats().user_messages_received > 0; }));
    clock->is_running = true;
    CHECK(asking.get().value().acks == std::vector<std::string>{"a"});
}

}  // namespace
}  // namespace memberlist::test::stalled_context_test
