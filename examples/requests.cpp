// Asks a member and waits for its reply: blocking, and in a coroutine.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <memberlist/asio.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

Memberlist start(std::string name) {
    Config config = Config::lan();
    config.name = std::move(name);
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    return Memberlist::create(config).value();
}

asio::awaitable<Bytes> ask(Memberlist node) {
    co_return co_await async_request(node, "alice", "price", to_bytes("coffee"), 1min, SendMode::automatic,
                                     asio::use_awaitable);
}

int main() {
    Memberlist alice = start("alice");
    Memberlist bob = start("bob");
    if (!bob.join(alice.bound_address().to_string())) return 1;

    // --- asking ---
    // To answer later or on another thread, keep a copy of the request.
    alice.on_request("price", [](const TopicRequest& request) {
        std::ignore = request.reply(as_text(request.payload) == "tea" ? "7" : "sold out");
    });

    const Result<Bytes> price = bob.request("alice", "price", "tea", 1min);
    if (!price) return std::cerr << price.error().message() << '\n', 1;
    std::cout << as_text(*price) << '\n';

    // --- in a coroutine ---
    asio::io_context context;
    auto other = asio::co_spawn(context, ask(bob), asio::use_future);
    context.run();
    return as_text(*price) == "7" && other.get() == to_bytes("sold out") ? 0 : 1;
}
