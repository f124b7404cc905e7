// Runs the same service; a coroutine waits for signals and for the node.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <memberlist/asio.hpp>

#include <iostream>

#include "service.hpp"

using namespace std::chrono_literals;

asio::awaitable<void> run(Service& service, asio::signal_set& signals) {
    while (co_await signals.async_wait(asio::use_awaitable) == SIGHUP) service.reread_keys();
    service.stop_serving();
    const memberlist::Result<void> left =
        co_await memberlist::async_leave(service.node(), 20s, memberlist::with_detail(asio::use_awaitable));
    if (!left) std::cerr << left.error().message() << '\n';
}

int main(int argc, char** argv) try {
    asio::io_context context;
    asio::signal_set signals(context, SIGHUP, SIGINT, SIGTERM);
    Service service(parse_options(argc, argv));
    std::future<void> finished = asio::co_spawn(context, run(service, signals), asio::use_future);
    context.run();
    finished.get();  // throws what the coroutine has thrown
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
