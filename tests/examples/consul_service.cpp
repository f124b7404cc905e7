// A service without a Consul agent: it registers, reports its health, and finds another service.
#include <serf/consul.hpp>
#include <serf/consul_watch.hpp>

#include <iostream>
#include <thread>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using enum serf::ConsulHealth;

int fail(const memberlist::Error& error) { return std::cerr << error.message() << '\n', 1; }

int main(int argc, char** argv) {
    if (argc != 3) return std::cerr << "usage: example_consul_service HOST:8301 UUID\n", 2;
    auto config = serf::consul_config({.datacenter = "dc1", .node_id = argv[2], .build = "1.14.11"});
    if (!config) return fail(config.error());
    config->node.name = "web-1";
    config->node.seeds = {argv[1]};
    auto node = serf::Serf::create(*config);
    if (!node) return fail(node.error());

    // Begin as critical, so that nobody calls before we are ready.
    const auto web = serf::register_services(*node, {{.name = "web", .port = 8080, .health = critical}});
    if (!web) return fail(web.error());

    const auto db = serf::watch_service(*node, {.name = "db"});
    if (!db) return fail(db.error());
    const auto found = (*db)->wait_until_known(30s);  // later, use instances(), which never blocks
    if (!found) return fail(found.error());
    for (const auto& instance : *found) std::cout << instance.address << ':' << instance.port << '\n';

    // Load your data and open port 8080 here.
    if (const auto set = (*web)->set_health("web", passing); !set) return fail(set.error());
    std::cout << "press Enter to leave\n";
    std::cin.get();

    // Drain: serve on until the callers have heard of it.
    if ((*web)->set_health("web", critical, "stopping") && (*web)->wait_until_synced(30s))
        std::this_thread::sleep_for(2s);
    return node->leave() ? 0 : 1;
}
