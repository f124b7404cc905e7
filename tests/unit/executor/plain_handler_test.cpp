// Where a handler without an executor runs.
#include <asio/use_future.hpp>

#include "serf/asio.hpp"
#include "unit/executor/server.hpp"

namespace memberlist::test::plain_handler_test {
namespace {

// Counts the calls on the test's thread, and those on any other.
struct Calls {
    auto handler() {
        return [this, home = std::this_thread::get_id()](const auto&...) {
            ++(std::this_thread::get_id() == home ? here : elsewhere);
        };
    }
    int all() const { return here + elsewhere; }

    std::atomic<int> here = 0;
    std::atomic<int> elsewhere = 0;
};

TEST_CASE("a plain handler runs on the executor of a node from create_on(), even after its shutdown") {
    Calls calls;
    Server server;
    std::optional<Memberlist> node = server.create(quick_config("a"));
    const EventStream events = node->events();
    async_wait_until_ready(*node, 1h, calls.handler());
    async_wait_until_ready(*node, 1h, with_detail(calls.handler()));
    async_next(events, calls.handler());
    REQUIRE(server.run_until([&] { return calls.all() == 3; }));
    node->shutdown();
    REQUIRE(server.run_until([&] { return server.context.stopped(); }));
    async_wait_until_ready(*node, 1h, calls.handler());
    node.reset();
    async_next(events, calls.handler());
    REQUIRE(server.run_until([&] { return calls.all() == 5; }));
    CHECK(calls.elsewhere == 0);
}

TEST_CASE("a handler that names an executor keeps it") {
    Calls calls;
    Server server;
    Memberlist node = server.create(quick_config("a"));
    async_wait_until_ready(node, 1h, asio::bind_executor(asio::system_executor(), calls.handler()));
    const auto future = async_wait_until_ready(node, 1h, asio::use_future);
    STATIC_REQUIRE_FALSE(detail::standalone_asio::is_plain_handler<asio::detail::detached_handler>);
    REQUIRE(server.run_until([&] { return calls.elsewhere == 1; }));
    future.wait();
}

TEST_CASE("a plain handler of a Serf runs on its executor, even if it was waiting before the node existed") {
    Calls calls;
    Server server;
    serf::Config config = serf_config("a");
    const serf::EventChannel& events = config.events.emplace();
    async_next(events, calls.handler());
    const serf::Serf node = server.create(config);
    async_set_tags(node, {{"role", "web"}}, calls.handler());
    async_next(events, calls.handler());
    REQUIRE(server.run_until([&] { return calls.all() == 3; }));
    CHECK(calls.elsewhere == 0);
}

TEST_CASE("a plain handler does not use the executor of a context that is gone") {
    Calls calls;
    std::optional<EventStream> events;
    {
        asio::io_context context;
        events = Memberlist::create_on(asio::make_strand(context), quick_config("a")).value().events();
        context.run();
    }
    async_next(*events, calls.handler());
    CHECK(eventually([&] { return calls.elsewhere == 1; }));
}

TEST_CASE("a plain handler of a node with a thread of its own may block") {
    std::atomic<bool> is_done = false;
    Memberlist node = Memberlist::create(quick_config("a")).value();
    async_wait_until_ready(node, 1h, [&](std::error_code) { is_done = node.update_metadata().has_value(); });
    CHECK(eventually([&] { return is_done.load(); }));
}

}  // namespace
}  // namespace memberlist::test::plain_handler_test
