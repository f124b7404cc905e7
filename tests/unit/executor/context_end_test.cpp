// A context is destroyed while operations are open.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/co_spawn.hpp>
#include <asio/io_context_strand.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>

#include "unit/executor/server.hpp"
#include "unit/net/silent_listener.hpp"

namespace memberlist::test::context_end_test {
namespace {

// Counts the calls of its functions, and knows whether any of them still exists.
class Witness {
public:
    template <class... Owned>
    auto owning(Owned... owned) const {
        return [calls = calls_, kept = std::tuple(owned...)](const auto&...) { ++*calls; };
    }
    bool are_all_destroyed() const { return calls_.use_count() == 1; }
    int calls() const { return *calls_; }

private:
    std::shared_ptr<std::atomic<int>> calls_ = std::make_shared<std::atomic<int>>(0);
};

Config never_ready(const SilentListener& seed) {
    Config config = quick_config("a");
    config.seeds = {seed.address()};
    return config;
}

asio::awaitable<void> ask(Memberlist node, std::function<void()> afterwards) {
    co_await async_request_owner(node, "key", "echo", "text", 1h, asio::use_awaitable);
    afterwards();
}

TEST_CASE("a context destroys the handlers that are pending, and the node's port is free") {
    const bool has_own_thread = GENERATE(true, false);
    const SilentListener seed;
    const Witness witness;
    asio::cancellation_signal signal;
    std::uint16_t port = 0;
    {
        Server server;
        Memberlist node =
            has_own_thread ? Memberlist::create(never_ready(seed)).value() : server.create(never_ready(seed));
        port = node.bound_address().port;
        REQUIRE(server.run_until([&] { return node.stats().events > 0; }));
        const auto on = [&](const auto& executor) {
            return asio::bind_executor(executor, witness.owning(node));
        };
        asio::co_spawn(server.context, ask(node, witness.owning()), asio::detached);
        async_sync(node.table("t"), no_timeout, on(asio::make_strand(server.context)));
        async_wait_until_ready(node, no_timeout, on(asio::io_context::strand(server.context)));
        async_wait_until_ready(
            node, no_timeout, asio::bind_cancellation_slot(signal.slot(), on(server.context.get_executor())));
        server.poll();
        async_next(node.events(), on(server.context.get_executor()));
    }
    signal.emit(asio::cancellation_type::all);
    CHECK(witness.are_all_destroyed());
    CHECK(witness.calls() == 0);
    CHECK(is_port_free(port));
}

TEST_CASE("a node that outlives a handler's context completes the operation without it") {
    const SilentListener seed;
    const Witness witness;
    Memberlist node = Memberlist::create(never_ready(seed)).value();
    {
        asio::io_context context;
        async_wait_until_ready(node, no_timeout, asio::bind_executor(context, witness.owning()));
    }
    CHECK(witness.are_all_destroyed());
    node.shutdown();
    CHECK(witness.calls() == 0);
}

TEST_CASE("a context releases a node that its own callbacks own, and calls none of them") {
    const bool has_run = GENERATE(true, false);
    const SilentListener seed;
    const Witness witness;
    std::uint16_t port = 0;
    std::future<void> ready;
    asio::io_context other;
    {
        Server server;
        Config config = never_ready(seed);
        const auto own = std::make_shared<std::optional<Memberlist>>();
        config.relay = [call = witness.owning(own)](BytesView) { return false; };
        Memberlist node = own->emplace(server.create(config));
        port = node.bound_address().port;
        node.on_message("news", witness.owning(node));
        node.start_timer(1h, witness.owning(node));
        const auto filter = [call = witness.owning(node)](const Node&) { return true; };
        node.start_request_owner("key", "echo", "", 1h, filter, witness.owning());
        const auto watch = std::make_shared<std::optional<TableWatch>>();
        if (has_run) watch->emplace(node.table("t").watch(witness.owning(node, watch)));
        ready = async_wait_until_ready(node, no_timeout, asio::use_future);
        async_wait_until_ready(node, no_timeout, asio::bind_executor(other, witness.owning()));
        if (has_run) server.poll();
        node.events().start_next(witness.owning(node));
    }
    CHECK(witness.are_all_destroyed());
    CHECK(witness.calls() == 0);
    CHECK(is_port_free(port));
    REQUIRE(ready.wait_for(0s) == std::future_status::ready);
    CHECK_THROWS_AS(ready.get(), std::future_error);
}

// AddressSanitizer sees it if the node still has a timer or a strand then.
TEST_CASE("a table, a request and another context's handler may outlive the node's context") {
    const bool stops_in_order = GENERATE(true, false);
    const Witness witness;
    asio::io_context other;
    std::optional<Table> table;
    std::optional<TopicRequest> request;
    {
        Server server;
        Memberlist node = Memberlist::create_on(asio::make_strand(server.context), quick_config("a")).value();
        table = node.table("t");
        node.on_request("slow", [&](const TopicRequest& open) { request = open; });
        node.start_request_owner("key", "slow", "", 1h, [](const auto&...) {});
        async_wait_until_ready(node, no_timeout, asio::bind_executor(other, witness.owning()));
        REQUIRE(server.run_until([&] { return request.has_value(); }));
        node.shutdown();
        if (stops_in_order) server.context.run();
    }
    CHECK(request->reply("late").error().code == Errc::shutting_down);
    CHECK(table->set("key", "value").error().code == Errc::shutting_down);
    CHECK(table->node().leave().error().code == Errc::shutting_down);
    other.run();
    CHECK(witness.calls() == 1);
}

TEST_CASE("a node that has stopped keeps no executor that counts as work") {
    Server server;
    const auto counting_as_work = [&] {
        return asio::prefer(server.context.get_executor(), asio::execution::outstanding_work.tracked);
    };
    Memberlist node = Memberlist::create_on(counting_as_work(), quick_config("a")).value();
    node.shutdown();
    server.poll();
    CHECK(server.context.stopped());
}

TEST_CASE("a destructor that a dying context runs may call the node") {
    const auto at_destruction = [](std::function<void()> action) {
        std::shared_ptr<void> guard(nullptr, [run = std::move(action)](void*) { run(); });
        return [kept = std::move(guard)](const auto&...) {};
    };
    std::vector<std::error_code> outcomes;
    {
        Server server;
        const asio::steady_timer first(server.context);  // so Asio ends strands before timers
        Memberlist node = server.create(quick_config("a"));
        server.poll();
        auto leave = [node, &outcomes]() mutable { outcomes.push_back(node.leave().error().code); };
        node.defer(at_destruction([=]() mutable {
            leave();
            node.start_leave(no_timeout, at_destruction(leave));
        }));
    }
    CHECK(outcomes == std::vector<std::error_code>(2, Errc::shutting_down));
}

TEST_CASE("a handler that a destructor binds to a dying context does not outlive its strand") {
    const SilentListener seed;
    const Witness witness;
    Memberlist node = Memberlist::create(never_ready(seed)).value();
    const auto ask_on = [&](const auto& executor) {
        async_request_owner(node, "key", "echo", "text", 1h, asio::bind_executor(executor, witness.owning()));
    };
    bool is_destroyed_at_once = false;
    {
        asio::io_context context;
        ask_on(context.get_executor());  // so Asio frees strands before the pending handlers
        std::shared_ptr<void> guard(nullptr, [&, strand = asio::make_strand(context)](void*) {
            ask_on(strand);
            is_destroyed_at_once = witness.are_all_destroyed();
        });
        asio::post(context, [kept = std::move(guard)] {});
    }
    CHECK(is_destroyed_at_once);
    node.shutdown();
    CHECK(witness.calls() == 0);
}

TEST_CASE("a context releases a Serf node") {
    const bool has_run = GENERATE(true, false);
    const Witness witness;
    std::uint16_t port = 0;
    int calls_before = 0;
    {
        Server server;
        serf::Config config = serf_config("a");
        config.on_event = witness.owning();
        serf::Serf node = server.create(config);
        port = node.memberlist().bound_address().port;
        REQUIRE(node.start_query("load", {}, {.nodes = {}, .tags = {}, .timeout = 1h}, witness.owning(node)));
        if (has_run) server.poll();
        calls_before = witness.calls();
    }
    CHECK(witness.are_all_destroyed());
    CHECK(witness.calls() == calls_before);
    CHECK(is_port_free(port));
}

}  // namespace
}  // namespace memberlist::test::context_end_test
