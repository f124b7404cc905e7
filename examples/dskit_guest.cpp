// Joins a cluster of Grafana's dskit on this host, such as Loki's, and lists its members.
#include <iostream>
#include <memberlist/memberlist.hpp>
#include <memberlist/transports.hpp>

using namespace memberlist;

// Without a seed on the command line, it starts a node to join.
int main(int argc, char** argv) {
    const auto on_loopback = [](Config& config) {
        config.bind_host = "127.0.0.1";
        config.bind_port = 0;
        config.tcp_timeout = std::chrono::minutes(1);  // enough even for a busy machine
    };
    Config first = transports::dskit_config();
    first.name = "first";
    on_loopback(first);
    const auto stand_in = Memberlist::create(first);
    if (!stand_in) return std::cerr << stand_in.error().message() << '\n', 1;
    const std::string seed = argc > 1 ? argv[1] : stand_in->bound_address().to_string();

    // --- joining ---
    Config config = transports::dskit_config();
    config.name = "guest";
    on_loopback(config);
    auto node = Memberlist::create(config);
    const auto joined = node ? node->join(seed) : node.error();
    // --- listing ---
    if (!joined) return std::cerr << joined.error().message() << '\n', 1;
    for (const Node& member : node->members()) std::cout << member.name << '\n';
    return node->leave() ? 0 : 1;
}
