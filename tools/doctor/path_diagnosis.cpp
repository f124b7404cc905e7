#include "doctor/path_diagnosis.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "doctor/finding_text.hpp"
#include "doctor/member_evidence.hpp"
#include "doctor/pace_diagnosis.hpp"

namespace memberlist::tools {

namespace {

// Packets that get lost between members, by their positions in Observations::members.
struct LostPackets {
    // Maps each receiver to the senders whose packets do not reach it.
    std::map<std::size_t, std::vector<std::string>> one_way;
    std::map<std::size_t, std::vector<std::string>> no_way;
    std::map<std::size_t, std::vector<std::string>> unclear;
};

LostPackets find_lost_packets(const Observations& seen) {
    std::set<std::pair<std::size_t, std::size_t>> lost;
    std::set<std::pair<std::size_t, std::size_t>> unclear;
    for (const ObservedPath& path : seen.paths) {
        const bool both_answer =
            seen.members[path.from].answers_packets && seen.members[path.to].answers_packets;
        if (path.is_answered || !both_answer || is_inconclusive(seen, path)) continue;
        if (path.passes_forward == false) lost.emplace(path.from, path.to);
        if (path.passes_back == false) lost.emplace(path.to, path.from);
        if (!path.passes_forward || !path.passes_back) unclear.insert(std::minmax(path.from, path.to));
    }
    LostPackets result;
    for (const auto& [from, to] : lost) {
        if (!lost.contains({to, from})) {
            result.one_way[to].push_back(seen.members[from].name);
        } else if (from < to) {
            result.no_way[from].push_back(seen.members[to].name);
        }
    }
    for (const auto& [one, other] : unclear) {
        if (!lost.contains({one, other}) && !lost.contains({other, one}))
            result.unclear[one].push_back(seen.members[other].name);
    }
    return result;
}

}  // namespace

void diagnose_paths(const Observations& seen, std::vector<Finding>& findings) {
    const auto add = [&](std::string_view kind, std::size_t member, const std::vector<std::string>& others,
                         std::string problem, std::string advice) {
        std::vector<std::string> members{seen.members[member].name};
        members.insert(members.end(), others.begin(), others.end());
        advice.insert(0, doubt_about_paths(seen, members));
        findings.push_back({.severity = Severity::error,
                            .kind = kind,
                            .members = std::move(members),
                            .problem = std::move(problem),
                            .advice = std::move(advice)});
    };
    const LostPackets lost = find_lost_packets(seen);
    for (const auto& [to, senders] : lost.one_way) {
        const std::string name = shown(seen.members[to].name);
        add("one-way", to, senders,
            "Packets from " + shown(senders) + " do not reach " + name +
                ", although packets in the other direction arrive.",
            "Check the firewall and the routes on the host of " + name + ".");
    }
    for (const auto& [member, others] : lost.no_way)
        add("no-path", member, others,
            "No packets pass between " + shown(seen.members[member].name) + " and " + shown(others) + ".",
            "Check the firewalls and the routes between their hosts.");
    for (const auto& [member, others] : lost.unclear)
        add("no-path", member, others,
            "Pings between " + shown(seen.members[member].name) + " and " + shown(others) +
                " are not answered.",
            "Check the firewalls and the routes between their hosts, in both directions.");
}

}  // namespace memberlist::tools
