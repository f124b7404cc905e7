// Joins an existing cluster, for example one of Go nodes. IP:PORT is an address of this machine
// that the members can reach.
#include <memberlist/memberlist.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

int main(int argc, char** argv) try {
    if (argc < 4) return std::cerr << "usage: join_go_cluster NAME IP:PORT SEED...\n", 2;

    // The whole cluster must use the same preset (Go's DefaultLANConfig is lan() here). If it has a
    // label or a key, also set `label` and `secret_key`. For a Serf cluster, use serf/serf.hpp.
    Config base = Config::lan();
    base.name = argv[1];
    const SocketAddress bind = SocketAddress::parse(argv[2]).value();
    base.bind_host = bind.ip.to_string();
    base.bind_port = bind.port;
    const std::vector<std::string> seeds(argv + 3, argv + argc);

    // --- joining ---
    Config config = Config::production(base);  // base: name, address, label and key
    config.seeds = seeds;
    Memberlist node = Memberlist::create(config).value();
    node.wait_until_ready(1min).value();

    // --- listing ---
    for (const Node& member : node.members())
        std::cout << member.name << " at " << member.address.to_string() << '\n';

    // The other nodes treat us like any member: they answer our pings and see us leave.
    for (const Node& member : node.members()) {
        if (member.name == config.name) continue;
        auto round_trip = node.ping(member);
        for (int tries = 1; !round_trip && tries < 120 && node.find_node(member.name); ++tries)
            round_trip = node.ping(member);  // an answer may be lost or late
        if (!round_trip) return std::cerr << member.name << ": " << round_trip.error().message() << '\n', 1;
        std::cout << member.name << " answers\n";
    }
    node.leave(1min).value();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
