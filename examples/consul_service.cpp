// A service in Consul: it registers, reports its health, and finds another service.
#include <serf/consul.hpp>
#include <serf/consul_watch.hpp>

#include <cstdlib>
#include <iostream>
#include <thread>

#include "signals.hpp"

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using serf::ConsulHealth;

void print_instances(const serf::ConsulWatch& watch) {
    const memberlist::Result<serf::ConsulInstances> instances = watch.instances();
    if (!instances) {
        std::cerr << instances.error().message() << '\n';
        return;
    }
    for (const serf::ConsulInstance& instance : *instances)
        std::cout << "found " << instance.address << ':' << instance.port << '\n';
}

// Repeats a wait of one second until it succeeds, a signal arrives, or half a minute has passed.
template <class Wait>
auto wait_unless_stopped(const Signals& signals, Wait wait) {
    auto result = wait(1s);
    for (int seconds = 1; seconds < 30 && !result && !signals.has_arrived(); ++seconds) result = wait(1s);
    return result;
}

int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: consul_service NAME IP:PORT UUID SERVER...\n";
        return 2;
    }
    const auto address = memberlist::SocketAddress::parse(argv[2]).value();
    serf::Config config =
        serf::consul_config({.datacenter = "dc1", .node_id = argv[3], .build = "1.14.11"}).value();
    config.node.name = argv[1];
    config.node.bind_host = address.ip.to_string();
    config.node.bind_port = address.port;
    config.node.seeds.assign(argv + 4, argv + argc);
    if (const char* key = std::getenv("GOSSIP_KEY"))
        config.node.secret_key = memberlist::parse_key(key).value();
    if (const char* file = std::getenv("KEYRING_FILE")) config.keyring_file = file;

    const Signals signals;
    serf::Serf node = serf::Serf::create(config).value();
    const serf::ConsulService service{.name = "web", .port = 8080, .health = ConsulHealth::critical};
    const auto web = serf::register_services(node, {service}).value();
    const auto db = serf::watch_service(node, {.name = "db"}).value();

    // This fails while the servers have no leader, but instances() may have a list even then.
    std::ignore = wait_unless_stopped(signals, [&](auto time) { return db->wait_until_known(time); });
    print_instances(*db);

    if (!signals.has_arrived()) {
        // Load your data and open port 8080 here. Consul does not offer a critical service.
        web->set_health("web", ConsulHealth::passing).value();
        const auto synced =
            wait_unless_stopped(signals, [&](auto time) { return web->wait_until_synced(time); });
        std::cout << (synced ? "ready" : "not yet in Consul: " + synced.error().message()) << std::endl;
    }
    signals.wait();

    // Serve on until the callers have heard that this instance stops.
    web->set_health("web", ConsulHealth::critical, "stopping").value();
    if (web->has_registered() && web->wait_until_synced(30s)) std::this_thread::sleep_for(2s);
    if (const auto left = node.leave(); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
