// A node in a Consul datacenter: it appears in the catalog, with the check serfHealth. The first
// argument is the LAN address of any agent, such as 10.0.0.5:8301. The second is a UUID that no
// other node uses.
#include <serf/consul.hpp>
#include <serf/serf.hpp>

#include <iostream>

namespace serf = memberlist::serf;

// Prints the events that `consul event` sends.
void print_event(const serf::Event& event) {
    const auto* user = std::get_if<serf::UserEvent>(&event);
    if (user == nullptr) return;
    if (const auto fired = serf::decode_consul_event(*user))
        std::cout << fired->name << ": " << memberlist::as_text(fired->payload) << '\n';
}

// Other clients may list a node that the servers refuse, so this asks the servers.
void print_recognition(serf::Serf& node) {
    serf::QueryOptions servers{.nodes = {}, .tags = {}, .is_direct = true};
    const auto is_server = [](const serf::MemberView& member) { return member.tag("role") == "consul"; };
    for (const serf::Member& server : node.find_members(is_server)) servers.nodes.push_back(server.name);
    const auto recognition = node.recognition(servers).value();
    for (const std::string& name : recognition.by) std::cout << name << " lists this node\n";
    for (const std::string& name : recognition.not_by) std::cout << name << " does not list this node\n";
}

int main(int argc, char** argv) try {
    if (argc != 3) {
        std::cerr << "usage: consul HOST:8301 UUID\n";
        return 2;
    }
    serf::Config config =
        serf::consul_config({.datacenter = "dc1", .node_id = argv[2], .build = "1.14.11"}).value();
    config.node.name = "cpp-1";
    config.on_event = print_event;

    serf::Serf node = serf::Serf::create(config).value();
    node.join({argv[1]}).value();
    print_recognition(node);

    std::cout << "press Enter to leave\n";
    std::cin.get();
    if (const auto left = node.leave(); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
