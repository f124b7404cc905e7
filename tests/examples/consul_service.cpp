// A service in Consul's DNS, without a Consul agent. The first argument is the LAN address of any
// agent, such as 10.0.0.5:8301. The second is a UUID that no other node uses. CONSUL_HTTP_ADDR
// names the HTTP API of a server.
#include <serf/consul.hpp>
#include <serf/consul_services.hpp>

#include <iostream>

namespace serf = memberlist::serf;

int main(int argc, char** argv) {
    if (argc != 3) return std::cerr << "usage: example_consul_service HOST:8301 UUID\n", 2;
    auto config = serf::consul_config({.datacenter = "dc1", .node_id = argv[2], .build = "1.14.11"});
    if (!config) return std::cerr << config.error().message() << '\n', 2;
    config->node.name = "web-1";
    config->node.seeds = {argv[1]};
    auto node = serf::Serf::create(*config);
    if (!node) return std::cerr << node.error().message() << '\n', 1;

    // --- registering ---
    const auto services = serf::register_services(*node, {{.name = "web", .port = 8080, .tags = {"v1"}}});
    // --- running ---
    if (!services) return std::cerr << services.error().message() << '\n', 1;

    std::cout << "press Enter to leave\n";
    std::cin.get();
    return node->leave() ? 0 : 1;
}
