// Consul from a coroutine whose thread also runs the node: it registers a service, finds another
// one, and leaves.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <serf/asio.hpp>
#include <serf/consul.hpp>
#include <serf/consul_watch.hpp>

#include <functional>
#include <iostream>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using memberlist::Executor;
using memberlist::Memberlist;

// --- waiting ---
// Throws if Consul does not answer within a minute.
asio::awaitable<void> find_database(const serf::ConsulRegistration& web, const serf::ConsulWatch& db) {
    co_await async_wait_until_synced(web, 1min, asio::use_awaitable);
    const serf::ConsulInstances instances = co_await async_wait_until_known(db, 1min, asio::use_awaitable);
    for (const serf::ConsulInstance& instance : instances)
        std::cout << "found " << instance.address << ':' << instance.port << '\n';
}
// --- end ---

asio::awaitable<void> find_and_leave(serf::Serf node, const serf::ConsulRegistration& web,
                                     const serf::ConsulWatch& db) {
    try {
        co_await find_database(web, db);
    } catch (const std::system_error& error) {
        std::cerr << "Consul has not answered: " << error.what() << '\n';
    }
    const auto left = co_await async_leave(node, 15s, memberlist::with_detail(asio::use_awaitable));
    if (!left) std::cerr << left.error().message() << '\n';
    node.shutdown();
}

int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: consul_coroutine NAME IP:PORT UUID SERVER...\n";
        return 2;
    }
    const auto address = memberlist::SocketAddress::parse(argv[2]).value();
    serf::Config config =
        serf::consul_config({.datacenter = "dc1", .node_id = argv[3], .build = "1.14.11"}).value();
    config.node.name = argv[1];
    config.node.bind_host = address.ip.to_string();
    config.node.bind_port = address.port;
    config.node.seeds.assign(argv + 4, argv + argc);

    asio::io_context context;
    const auto on_context = std::bind_front(Memberlist::create_on, Executor(context.get_executor()));
    const serf::Serf node = serf::Serf::create(config, on_context).value();
    const auto web = serf::register_services(node, {{.name = "web", .port = 8080}}).value();
    const auto db = serf::watch_service(node, {.name = "db"}).value();

    asio::co_spawn(context, find_and_leave(node, *web, *db), [](const std::exception_ptr& thrown) {
        if (thrown) std::rethrow_exception(thrown);
    });
    context.run();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
