// Coroutines: one joins, sends and leaves, another follows the events. Asio runs both.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <memberlist/asio.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;
using asio::use_awaitable;

Memberlist start(std::string name) {
    Config config = Config::local();
    config.name = std::move(name);
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    // Only because the example must pass on a busy machine. A ping waits for probe_timeout.
    config.probe_interval = config.probe_timeout = config.tcp_timeout = 1min;
    return Memberlist::create(config).value();
}

// With use_awaitable, an error becomes an exception. With with_detail(), it arrives in a Result.
asio::awaitable<void> visit(const Memberlist& bob, const Memberlist& alice) {
    // A variable, because GCC 12 rejects a braced list inside co_await.
    const std::vector<std::string> seeds{alice.bound_address().to_string()};
    const JoinSummary summary = co_await async_join(bob, seeds, 1min, use_awaitable);
    std::cout << "bob joined " << summary.joined << " node\n";

    const Duration round_trip = co_await async_ping(bob, alice.local_node(), no_timeout, {}, use_awaitable);
    std::cout << "alice answers within " << (round_trip < 1s ? "a second\n" : "more than a second\n");

    co_await async_send_reliable(bob, alice.local_node(), to_bytes("hello"), 1min, use_awaitable);

    const Result<void> left = co_await async_leave(bob, 1min, with_detail(use_awaitable));
    if (!left) std::cerr << left.error().message() << '\n';
}

// An event stream is read at the reader's own pace; the node does not wait for it.
asio::awaitable<void> follow(const EventStream& events) {
    for (;;) {
        const EventRecord record = co_await async_next(events, use_awaitable);
        if (const auto* joined = std::get_if<NodeJoined>(&record.event))
            std::cout << "alice sees " << joined->node.name << " come\n";
        else if (const auto* message = std::get_if<UserMessage>(&record.event))
            std::cout << "alice reads: " << as_text(message->payload) << '\n';
        else if (std::holds_alternative<NodeLeft>(record.event))
            co_return;
    }
}

int main() try {
    asio::io_context context;  // declared before the nodes, which post to it until they are gone
    Memberlist alice = start("alice");
    const Memberlist bob = start("bob");
    const EventStream events = alice.events();

    std::future<void> followed = asio::co_spawn(context, follow(events), asio::use_future);
    std::future<void> visited = asio::co_spawn(context, visit(bob, alice), asio::use_future);
    context.run_for(4min);
    if (!context.stopped()) throw std::runtime_error("the coroutines have not finished");
    visited.get();  // throws what the coroutine has thrown
    followed.get();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
