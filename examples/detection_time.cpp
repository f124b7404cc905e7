// How long does a cluster take to notice a crash? Measures it for several settings, on virtual
// time.
#include <memberlist/testing.hpp>

#include <algorithm>
#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

// Returns the time from a crash until all other members know of it.
Duration detection_time(Config config, std::size_t members, std::uint64_t seed) {
    memberlist::testing::Network network(seed);
    network.set_quality({.delay = 1ms, .loss = 0.01});
    config.log = nullptr;
    config.seeds = {"0"};  // the name of a node is its host name here
    std::vector<Memberlist> nodes;
    while (nodes.size() < members) {
        config.name = std::to_string(nodes.size());
        nodes.push_back(network.create(config).value());
    }
    const auto all_list = [&nodes](std::size_t count) {
        return std::all_of(nodes.begin(), nodes.end(),
                           [count](const Memberlist& node) { return node.member_count() == count; });
    };
    network.run_until([&] { return all_list(members); }, 10min);

    nodes.back().shutdown();
    nodes.pop_back();
    const TimePoint crash = network.now();
    network.run_until([&] { return all_list(members - 1); }, 10min);
    return network.now() - crash;
}

int main() try {
    Config fast = Config::lan();
    fast.probe_interval = 500ms;
    fast.probe_timeout = 200ms;
    Config patient = Config::lan();
    patient.suspicion_mult = 8;

    const std::pair<const char*, Config> settings[] = {{"lan()", Config::lan()},
                                                       {"probe_interval = 500ms", fast},
                                                       {"suspicion_mult = 8", patient},
                                                       {"wan()", Config::wan()}};
    for (const auto& [name, config] : settings) {
        for (const std::size_t members : {5U, 50U}) {
            Duration longest{};
            for (std::uint64_t seed = 1; seed <= 5; ++seed)
                longest = std::max(longest, detection_time(config, members, seed));
            std::cout << name << ", " << members << " members: at most "
                      << std::chrono::ceil<std::chrono::seconds>(longest).count() << " s\n";
        }
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
