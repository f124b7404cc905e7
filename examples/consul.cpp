// A node in a Consul datacenter: it appears in the catalog, with the check serfHealth. The first
// argument is the LAN address of any agent, such as 10.0.0.5:8301. The second is a UUID that no
// other node uses.
#include <serf/consul.hpp>
#include <serf/serf.hpp>

#include <iostream>

int main(int argc, char** argv) {
    if (argc != 3) return std::cerr << "usage: example_consul HOST:8301 UUID\n", 2;
    auto config =
        memberlist::serf::consul_config({.datacenter = "dc1", .node_id = argv[2], .build = "1.14.11"});
    if (!config) return std::cerr << config.error().message() << '\n', 2;
    config->node.name = "cpp-1";
    config->on_event = [](const memberlist::serf::Event& event) {
        const auto* const user = std::get_if<memberlist::serf::UserEvent>(&event);
        if (user == nullptr) return;
        if (const auto fired = memberlist::serf::decode_consul_event(*user))
            std::cout << fired->name << ": " << memberlist::as_text(fired->payload) << '\n';
    };
    auto node = memberlist::serf::Serf::create(*config);
    if (!node) return std::cerr << node.error().message() << '\n', 1;
    if (const auto joined = node->join({argv[1]}); !joined)
        return std::cerr << joined.error().message() << '\n', 1;

    // Other clients may list a node that the servers refuse, so ask the servers.
    memberlist::serf::QueryOptions servers{.nodes = {}, .tags = {}, .is_direct = true};
    for (memberlist::serf::Member& member : node->members()) {
        if (member.tags["role"] == "consul") servers.nodes.push_back(member.name);
    }
    const auto recognition = node->recognition(servers);
    if (!recognition) return std::cerr << recognition.error().message() << '\n', 1;
    for (const std::string& name : recognition->by) std::cout << name << " lists this node\n";
    for (const std::string& name : recognition->not_by) std::cout << name << " does not list this node\n";

    std::cout << "press Enter to leave\n";
    std::cin.get();
    return node->leave() ? 0 : 1;
}
