#include "doctor/view_diagnosis.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "base/advice.hpp"
#include "doctor/finding_text.hpp"
#include "doctor/pace_diagnosis.hpp"
#include "doctor/version_diagnosis.hpp"

namespace memberlist::tools {

namespace {

// Nodes of this library ignore accusations with an incarnation above this value.
constexpr std::uint32_t incarnation_high = 0xffff'0000U;
// How far an incarnation may rise during the check without a finding. Refuting one accusation is
// normal.
constexpr std::uint32_t rise_tolerated = 1;

// What the member lists that we have fetched say about one member name.
struct Opinions {
    // The members that list the name as alive or suspect, both at the beginning and at the end.
    std::vector<const ObservedMember*> seen_by;
    std::vector<const ObservedMember*> missed_by;
    // Maps each address at which the name is listed as live to the members that list it there.
    std::map<SocketAddress, std::vector<std::string>> addresses;
};

const Listed* find(const View& view, std::string_view name) {
    const auto found = view.find(name);
    return found == view.end() ? nullptr : &found->second;
}

std::map<std::string, Opinions> collect_opinions(const Observations& seen) {
    std::map<std::string, Opinions> opinions;
    for (const ObservedMember& viewer : seen.members) {
        if (!viewer.last_view) continue;
        for (const auto& [name, entry] : *viewer.last_view) opinions[name];
    }
    for (auto& [name, opinion] : opinions) {
        for (const ObservedMember& viewer : seen.members) {
            if (!viewer.first_view || !viewer.last_view) continue;
            const Listed* const first = find(*viewer.first_view, name);
            const Listed* const last = find(*viewer.last_view, name);
            const bool was_live = first != nullptr && first->is_live();
            const bool is_live = last != nullptr && last->is_live();
            if (was_live != is_live) continue;
            (is_live ? opinion.seen_by : opinion.missed_by).push_back(&viewer);
            if (is_live && first->address == last->address)
                opinion.addresses[last->address].push_back(viewer.name);
        }
    }
    return opinions;
}

// Whether a name belongs to a member that answers; absent if we did not ask.
std::optional<bool> answers(const Observations& seen, const std::string& name) {
    std::optional<bool> result;
    for (const ObservedMember& member : seen.members) {
        if (member.name == name)
            result =
                result.value_or(false) || member.answers_packets || member.stream == StreamAnswer::understood;
    }
    return result;
}

// Whether the name is listed only at an address where a node now answers to another name. Members
// notice such a change at different times, so their lists differ although the network works.
bool is_former_name(const Observations& seen, const std::string& name, const Opinions& opinion) {
    if (opinion.addresses.size() != 1) return false;
    return std::ranges::any_of(seen.members, [&](const ObservedMember& member) {
        return opinion.addresses.contains(member.address) &&
               (member.name == name ? member.is_other_node : member.answers_packets);
    });
}

std::string answer_text(const std::vector<std::string>& names) {
    return names.size() == 1 ? "it answers and " : "they answer and ";
}

// Returns the members among `concerned` that cannot join the others, because they do not run Serf.
std::vector<std::string> lacking_serf(const Observations& seen, const std::vector<std::string>& concerned) {
    std::map<std::string, ProtocolVersions> versions;
    for (const ObservedMember& member : seen.members) {
        const Listed* const own = member.last_view ? find(*member.last_view, member.name) : nullptr;
        if (own != nullptr && std::ranges::count(concerned, member.name) > 0)
            versions[member.name] = own->versions;
    }
    std::vector<std::string> names;
    for (const auto& one : versions) {
        const auto is_serf = [&](const auto& other) { return needs_serf(one.second, other.second); };
        if (std::ranges::any_of(versions, is_serf)) names.push_back(one.first);
    }
    return names;
}

// Returns the address of a member in `concerned` if the cluster also lists another, outdated name
// at that address, as after a restart under a new name.
std::optional<SocketAddress> place_of_restart(const Observations& seen,
                                              const std::vector<std::string>& concerned) {
    std::set<SocketAddress> reused;
    for (const ObservedMember& member : seen.members) {
        if (member.is_other_node) reused.insert(member.address);
    }
    for (const ObservedMember& member : seen.members) {
        if (reused.contains(member.address) && std::ranges::count(concerned, member.name) > 0)
            return member.address;
    }
    return std::nullopt;
}

// Whether members of `missed` have pinged members of `blind` at our request, and always got an
// answer. The members in `blind` are those whose member lists lack the members in `missed`.
bool are_connected(const Observations& seen, const std::vector<std::string>& blind,
                   const std::vector<std::string>& missed) {
    bool has_path = false;
    for (const ObservedPath& path : seen.paths) {
        if (std::ranges::count(blind, seen.members[path.to].name) == 0 ||
            std::ranges::count(missed, seen.members[path.from].name) == 0)
            continue;
        if (!path.is_answered) return false;
        has_path = true;
    }
    return has_path;
}

// Returns the advice for members whose member lists differ. It blames the network only if nothing
// else explains the difference.
std::string advice_on_differences(const Observations& seen, const LateMembers& late,
                                  const std::vector<std::string>& concerned, bool packets_pass) {
    if (const auto plain = lacking_serf(seen, concerned); !plain.empty()) return advice_to_use_serf(plain);
    // A slow member is declared failed by others, and wrongly declares others failed.
    std::vector<std::string> slow;
    for (const ObservedMember* member : late) {
        if (std::ranges::count(concerned, member->name) > 0) slow.push_back(member->name);
    }
    std::ranges::sort(slow);
    if (!slow.empty())
        return "First find out why " + shown(slow) + " " + verb("answer", slow.size()) + " late.";
    // Each piece of gossip is sent a limited number of times, to random members. A restarted node's
    // former names can use up all these transmissions.
    if (const auto address = place_of_restart(seen, concerned))
        return "The node at " + address->to_string() +
               " has restarted under a new name, and gossip to its old names is wasted. The next push/pull "
               "completes the lists.";
    if (packets_pass)
        return "Packets pass between them, so look at the log of a member that misses others: it may have "
               "reached "
               "limits.members, or refuse them. If it has only missed the news, the next push/pull brings "
               "it.";
    return "Check the network between them. If it works and they are meant to be one cluster, make a member "
           "on one side join a member on the other (memberlist-agent join HOST:PORT).";
}

// Members with the same gaps in their lists share a finding, so a split cluster gives one per part.
void diagnose_differences(const Observations& seen, const std::map<std::string, Opinions>& opinions,
                          std::vector<Finding>& findings) {
    // Maps each member to the live names that its list lacks.
    std::map<std::string, std::vector<std::string>> missing;
    std::set<std::string> answering;
    for (const auto& [name, opinion] : opinions) {
        if (opinion.seen_by.empty() || opinion.missed_by.empty()) continue;
        if (is_former_name(seen, name, opinion)) continue;
        const auto answer = answers(seen, name);
        if (answer == false) continue;  // A member that does not answer gets a finding of its own.
        if (answer == true) answering.insert(name);
        for (const ObservedMember* viewer : opinion.missed_by) missing[viewer->name].push_back(name);
    }
    // Groups the members by the names that their lists lack.
    std::map<std::vector<std::string>, std::vector<std::string>> viewers;
    for (const auto& [viewer, names] : missing) viewers[names].push_back(viewer);
    const LateMembers late = late_members(seen);
    for (const auto& [names, blind] : viewers) {
        const bool is_certain = std::any_of(names.begin(), names.end(),
                                            [&](const auto& name) { return answering.contains(name); });
        std::vector<std::string> concerned = blind;
        concerned.insert(concerned.end(), names.begin(), names.end());
        std::string advice = advice_on_differences(seen, late, concerned, are_connected(seen, blind, names));
        findings.push_back({.severity = is_certain ? Severity::error : Severity::warning,
                            .kind = "views-differ",
                            .members = std::move(concerned),
                            .problem = shown(blind) + " " + (blind.size() == 1 ? "does" : "do") +
                                       " not see " + shown(names) + ", although " +
                                       (is_certain ? answer_text(names) : "") + "others list " +
                                       (names.size() == 1 ? "it" : "them") + " as alive.",
                            .advice = std::move(advice)});
    }
}

// The addresses at which a node answers to this name.
std::vector<std::string> places_of(const Observations& seen, const std::string& name) {
    std::vector<std::string> places;
    for (const ObservedMember& member : seen.members) {
        if (member.name == name && member.answers_packets) places.push_back(member.address.to_string());
    }
    std::sort(places.begin(), places.end());
    return places;
}

// Formats the addresses of a name, such as "10.0.0.2:7946 according to a, and 10.0.0.3:7946
// according to b".
std::string places_listed(const Opinions& opinion) {
    constexpr std::size_t places_max = 4;
    std::string places;
    std::size_t count = 0;
    for (const auto& [address, viewers] : opinion.addresses) {
        if (++count > places_max) return places + ", and at more addresses";
        places += (places.empty() ? "" : ", and ") + address.to_string() + " according to " + shown(viewers);
    }
    return places;
}

void diagnose_names(const Observations& seen, const std::map<std::string, Opinions>& opinions,
                    std::vector<Finding>& findings) {
    for (const auto& [name, opinion] : opinions) {
        if (opinion.addresses.size() < 2) continue;
        Finding finding{.severity = Severity::error,
                        .kind = "name-conflict",
                        .members = {name},
                        .problem = {},
                        .advice = {}};
        const auto answering = places_of(seen, name);
        if (answering.size() > 1) {
            finding.problem = std::to_string(answering.size()) + " nodes use the name " + shown(name) +
                              ", at " + shown(answering) + ".";
            finding.advice = "Names must be unique. Restart all but one of them under new names.";
        } else {
            finding.problem =
                "Members disagree about the address of " + shown(name) + ": " + places_listed(opinion) + ".";
            finding.advice =
                "If it has moved, wait a minute: others accept its new address once they have forgotten the "
                "old one. Otherwise, two nodes use this name.";
        }
        findings.push_back(std::move(finding));
    }
}

Finding odd_incarnation(const ObservedMember& member, std::string problem, std::string advice) {
    return {.severity = Severity::warning,
            .kind = "incarnation",
            .members = {member.name},
            .problem = std::move(problem),
            .advice = std::move(advice)};
}

void diagnose_incarnation(const ObservedMember& member, const Opinions& opinion,
                          std::vector<Finding>& findings) {
    const Listed* const first = find(*member.first_view, member.name);
    const Listed* const last = find(*member.last_view, member.name);
    if (first == nullptr || last == nullptr) return;
    const std::string now = std::to_string(last->incarnation);
    if (last->incarnation >= incarnation_high) {
        findings.push_back(odd_incarnation(
            member, shown(member) + " is at incarnation " + now + ", close to the highest possible one.",
            "Somebody has probably forged messages about it: protect the cluster with a key. The member "
            "will soon be unable to refute suspicions, so restart it with another name."));
        return;
    }
    if (last->incarnation > first->incarnation && last->incarnation - first->incarnation > rise_tolerated) {
        findings.push_back(
            odd_incarnation(member,
                            "The incarnation of " + shown(member) + " rose from " +
                                std::to_string(first->incarnation) + " to " + now + " during the check.",
                            "Either its metadata changes often, or it keeps refuting suspicions. In the "
                            "second case, look for a busy CPU or lost packets on its host."));
    }
    for (const ObservedMember* viewer : opinion.seen_by) {
        const Listed& theirs = *find(*viewer->first_view, member.name);
        if (theirs.address != member.address || theirs.incarnation <= last->incarnation) continue;
        findings.push_back(odd_incarnation(
            member,
            shown(viewer->name) + " lists " + shown(member) + " at incarnation " +
                std::to_string(theirs.incarnation) + ", but the member itself is still at " + now + ".",
            "Other members ignore its updates until its incarnation is higher than the one that they list. "
            "Check that their packets reach it. Go nodes restart at incarnation 1. C++ nodes take theirs "
            "from the clock by default, so check that it has not gone back."));
        return;
    }
}

}  // namespace

void diagnose_views(const Observations& seen, std::vector<Finding>& findings) {
    const auto opinions = collect_opinions(seen);
    diagnose_differences(seen, opinions, findings);
    diagnose_names(seen, opinions, findings);
    for (const ObservedMember& member : seen.members) {
        if (!member.first_view || !member.last_view) continue;
        const auto opinion = opinions.find(member.name);
        if (opinion != opinions.end()) diagnose_incarnation(member, opinion->second, findings);
    }
}

}  // namespace memberlist::tools
