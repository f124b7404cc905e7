// Joins an existing cluster, for example one of Go nodes. IP:PORT is an address of this machine
// that the members can reach.
#include <memberlist/memberlist.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

// An answer may be lost or late, so this asks again while the member is listed.
Result<Duration> ping_patiently(Memberlist& node, const Node& member) {
    Result<Duration> round_trip = node.ping(member);
    for (int tries = 1; !round_trip && tries < 120 && node.find_node(member.name); ++tries)
        round_trip = node.ping(member);
    return round_trip;
}

int main(int argc, char** argv) try {
    if (argc < 4) {
        std::cerr << "usage: join_go_cluster NAME IP:PORT SEED...\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();

    // The whole cluster must use the same preset (Go's DefaultLANConfig is lan() here). If it has a
    // label or a key, also set `label` and `secret_key`. For a Serf cluster, use serf/serf.hpp.
    Config config = Config::production(Config::lan());
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.seeds.assign(argv + 3, argv + argc);

    Memberlist node = Memberlist::create(config).value();
    node.wait_until_ready(1min).value();
    for (const Node& member : node.members())
        std::cout << member.name << " at " << member.address.to_string() << '\n';

    // The other nodes treat us like any member: they answer our pings and see us leave.
    for (const Node& member : node.members()) {
        if (member.name == config.name) continue;
        const Result<Duration> round_trip = ping_patiently(node, member);
        if (!round_trip) throw std::runtime_error(member.name + ": " + round_trip.error().message());
        std::cout << member.name << " answers\n";
    }
    node.leave(1min).value();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
