// A server on Asio whose node shares its context. After SIGTERM, it leaves and stops in order.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <memberlist/asio.hpp>
#if ASIO_VERSION >= 103100
#include <asio/cancel_after.hpp>
#endif

#include <csignal>
#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;
using asio::use_awaitable;

#if ASIO_VERSION >= 103100
// --- a deadline ---
asio::awaitable<Result<EventRecord>> next_event_within(EventStream events, Duration limit) {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    co_return co_await async_next(events, with_detail(asio::cancel_after(timer, limit, use_awaitable)));
}
// --- end ---
#endif

// --- stopping ---
asio::awaitable<void> stop_after_signal(asio::signal_set& signals, Memberlist node) {
    co_await signals.async_wait(use_awaitable);
    // Close your acceptor here, so that no new work arrives.

    const Result<void> left = co_await async_leave(node, 10s, with_detail(use_awaitable));
    if (!left) std::cerr << left.error().message() << '\n';

    const EventStream events = node.events();
    node.shutdown();
    while (true) {
        const Result<EventRecord> next = co_await async_next(events, with_detail(use_awaitable));
        if (!next && next.error().code == Errc::shutting_down) break;
    }
    std::cout << "the node has stopped, and its port is free\n";
}
// --- end ---

int main() try {
    asio::io_context context;
    asio::signal_set signals(context, SIGINT, SIGTERM);

    Config config = Config::lan();
    config.name = "server";
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    const Memberlist node = Memberlist::create_on(context.get_executor(), config).value();

    asio::co_spawn(context, stop_after_signal(signals, node), [](const std::exception_ptr& error) {
        if (error) std::rethrow_exception(error);
    });
    std::raise(SIGTERM);  // stands in for your service manager
    context.run();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
