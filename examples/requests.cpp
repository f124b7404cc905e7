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

// --- answering ---
void answer_price(const TopicRequest& request) {
    const bool is_in_stock = as_text(request.payload) == "tea";
    const Result<void> sent = is_in_stock ? request.reply("7") : request.fail("sold out");
    if (!sent) std::cerr << "cannot answer: " << sent.error().message() << '\n';
}

// --- in a coroutine ---
asio::awaitable<std::string> ask_for_coffee(const Memberlist& bob) {
    const Result<Bytes> price =
        co_await async_request(bob, "alice", "price", "coffee", 1min, with_detail(asio::use_awaitable));
    if (!price) co_return price.error().message();  // contains "sold out"
    co_return std::string(as_text(*price));
}

// --- the program ---
int main() try {
    asio::io_context context;  // declared before the nodes, which post to it until they are gone
    Memberlist alice = start("alice");
    Memberlist bob = start("bob");
    bob.join(alice.bound_address().to_string()).value();

    // --- asking ---
    alice.on_request("price", answer_price);

    const Bytes tea = bob.request("alice", "price", "tea", 1min).value();
    std::cout << "tea: " << as_text(tea) << '\n';

    // --- running the coroutine ---
    std::future<std::string> asked = asio::co_spawn(context, ask_for_coffee(bob), asio::use_future);
    context.run();
    const std::string coffee = asked.get();
    std::cout << "coffee: " << coffee << '\n';
    return as_text(tea) == "7" && coffee.ends_with("sold out") ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
