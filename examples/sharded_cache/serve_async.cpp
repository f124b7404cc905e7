// Runs the same service; a coroutine waits for signals and for the node.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>
#include <memberlist/asio.hpp>

#include <iostream>

#include "service.hpp"

asio::awaitable<void> run(Service& service) {
    asio::signal_set signals(co_await asio::this_coro::executor, SIGHUP, SIGINT, SIGTERM);
    while (co_await signals.async_wait(asio::use_awaitable) == SIGHUP) service.reread_keys();
    service.stop_serving();
    co_await memberlist::async_leave(service.node(), std::chrono::seconds(5), asio::use_awaitable);
}

int main(int argc, char** argv) {
    if (argc < 5)
        return std::cerr << "usage: serve_async NAME BIND-ADDRESS HTTP-PORT KEYS-FILE [SEED...]\n", 2;
    asio::io_context context;
    Service service(argc, argv);
    const auto report = [](const std::exception_ptr& error) {
        try {
            if (error) std::rethrow_exception(error);
        } catch (const std::exception& why) {
            std::cerr << why.what() << '\n';  // for example, the leave was not heard in time
        }
    };
    asio::co_spawn(context, run(service), report);
    context.run();
}
