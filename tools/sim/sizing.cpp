#include "sizing.hpp"

#include <iomanip>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "progress.hpp"
#include "sim/experiments/sizing.hpp"

namespace memberlist::sim {

namespace {

const std::map<std::string, scale::Profile> profiles{
    {"lan", scale::Profile::lan}, {"wan", scale::Profile::wan}, {"local", scale::Profile::local}};

}  // namespace

std::vector<std::string> sizing_profiles() {
    std::vector<std::string> names;
    names.reserve(std::size(profiles));
    for (const auto& entry : profiles) names.push_back(entry.first);
    return names;
}

int print_sizing(std::size_t nodes, const std::string& profile, bool prints_json) {
    const scale::Sizing sizing = scale::expected_sizing(nodes, profiles.at(profile));
    const double bytes = sizing.probe_bytes + sizing.exchange_bytes;
    if (prints_json) {
        std::cout << nlohmann::json{{"nodes", nodes},
                                    {"profile", profile},
                                    {"probe_bytes", sizing.probe_bytes},
                                    {"exchange_bytes", sizing.exchange_bytes},
                                    {"exchange_interval", to_seconds(sizing.exchange_interval)},
                                    {"detection", to_seconds(sizing.detection)},
                                    {"spread", to_seconds(sizing.spread)},
                                    {"table_bytes", sizing.table_bytes}}
                  << "\n";
        return 0;
    }
    std::cout << std::fixed << std::setprecision(0) << "A cluster of " << nodes << " nodes with " << profile
              << " timing, when it is quiet:\n"
              << "  each node sends     " << bytes << " bytes per second (probes " << sizing.probe_bytes
              << ", push/pulls " << sizing.exchange_bytes << "), and receives as many\n"
              << "  it begins a push/pull every " << to_seconds(sizing.exchange_interval) << " s\n"
              << "  its member table    " << static_cast<double>(sizing.table_bytes) / 1000 << " kB\n"
              << std::setprecision(1) << "If a node crashes:\n"
              << "  declared dead after " << to_seconds(sizing.detection) << " s, on average\n"
              << "  known to all after  " << to_seconds(sizing.spread) << " s more\n";
    return 0;
}

}  // namespace memberlist::sim
