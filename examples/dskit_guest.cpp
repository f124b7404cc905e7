// Joins a cluster of Grafana's dskit on this host, such as Loki's, and lists its members.
#include <memberlist/memberlist.hpp>
#include <memberlist/transports.hpp>

#include <iostream>

using namespace memberlist;
using namespace std::chrono_literals;

// --- joining ---
Memberlist start(const std::string& name) {
    Config config = transports::dskit_config();
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;       // picks a free port
    config.tcp_timeout = 1min;  // enough even for a busy machine
    return Memberlist::create(config).value();
}

void visit_cluster(const std::string& seed) {
    Memberlist guest = start("guest");
    guest.join(seed).value();
    for (const Node& member : guest.members()) std::cout << member.name << '\n';
    if (const auto left = guest.leave(); !left) std::cerr << left.error().message() << '\n';
}

// --- the program ---
int main(int argc, char** argv) try {
    if (argc > 1) {
        visit_cluster(argv[1]);
    } else {
        // Without a seed on the command line, another node stands in for the cluster.
        const Memberlist first = start("first");
        visit_cluster(first.bound_address().to_string());
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
