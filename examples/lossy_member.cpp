// Finds a member that loses many packets, but stays listed. Runs on virtual time.
#include <memberlist/testing.hpp>

#include <iostream>
#include <map>

using namespace std::chrono_literals;
using namespace memberlist;

int main() try {
    memberlist::testing::Network network(1);
    Config config = Config::lan();
    config.log = nullptr;
    config.disable_tcp_pings = true;  // only because streams lose nothing on this network
    config.seeds = {"anna"};          // the name of a node is its host name here

    // --- counting suspicions ---
    std::map<std::string, int> suspicions;  // other threads need a lock to read it
    config.on_event = [&suspicions](const Event& event) {
        if (const auto* suspected = std::get_if<NodeSuspected>(&event)) {
            ++suspicions[suspected->node.name];
            if (!suspected->accuser.empty()) ++suspicions[suspected->accuser];
        }
    };

    // --- the cluster ---
    std::vector<Memberlist> nodes;
    for (const char* name : {"anna", "bert", "cleo", "dora", "emil"}) {
        config.name = name;
        nodes.push_back(network.create(config).value());
        nodes.back().wait_until_ready(1min).value();
        config.on_event = nullptr;  // only anna counts
    }
    const auto healthy = {"anna", "bert", "cleo", "dora"};
    for (const char* name : healthy) {
        network.set_quality(name, "emil", {.delay = 1ms, .loss = 0.6});
        network.set_quality("emil", name, {.delay = 1ms, .loss = 0.6});
    }
    network.run_for(10min);

    for (const auto& [name, count] : suspicions) std::cout << name << ": " << count << " suspicions\n";
    for (const char* name : healthy) {
        if (suspicions[name] >= suspicions["emil"]) return 1;
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
