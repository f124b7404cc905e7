#include "doctor/version_diagnosis.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>

#include "base/advice.hpp"
#include "doctor/finding_text.hpp"

namespace memberlist::tools {

namespace {

using VersionKey = std::array<std::uint8_t, 6>;

struct VersionGroup {
    ProtocolVersions versions;
    std::vector<std::string> names;
};

std::map<VersionKey, VersionGroup> group_by_version(const Observations& seen) {
    std::map<std::string_view, ProtocolVersions> by_name;
    for (const ObservedMember& viewer : seen.members) {
        if (!viewer.last_view) continue;
        for (const auto& [name, entry] : *viewer.last_view) {
            if (entry.is_live()) by_name.emplace(name, entry.versions);
        }
    }
    std::map<VersionKey, VersionGroup> groups;
    for (const auto& [name, is] : by_name) {
        VersionGroup& group = groups[{is.protocol, is.delegate, is.protocol_min, is.protocol_max,
                                      is.delegate_min, is.delegate_max}];
        group.versions = is;
        group.names.emplace_back(name);
    }
    return groups;
}

// Formats a member's versions, such as "protocol 2 (supported: 1 to 5)". The versions of
// memberlist's protocol and those of the application's protocol are each left out if they are the
// same on all members.
std::string versions_text(const ProtocolVersions& versions,
                          const std::map<VersionKey, VersionGroup>& groups) {
    const auto part = [](const char* what, int speaks, int least, int most) {
        return std::string(what) + " " + std::to_string(speaks) + " (supported: " + std::to_string(least) +
               " to " + std::to_string(most) + ")";
    };
    const auto differ = [&](auto field) {
        return std::any_of(groups.begin(), groups.end(), [&](const auto& entry) {
            return field(entry.second.versions) != field(versions);
        });
    };
    const bool protocols_differ = differ(
        [](const ProtocolVersions& v) { return std::tuple(v.protocol, v.protocol_min, v.protocol_max); });
    const bool applications_differ = differ(
        [](const ProtocolVersions& v) { return std::tuple(v.delegate, v.delegate_min, v.delegate_max); });
    std::string text;
    if (protocols_differ)
        text = part("protocol", versions.protocol, versions.protocol_min, versions.protocol_max);
    if (applications_differ)
        text += (text.empty() ? "" : " and ") +
                part("application protocol", versions.delegate, versions.delegate_min, versions.delegate_max);
    return text;
}

// The versions of one protocol that several members all support.
struct CommonRange {
    std::uint8_t least = 0;
    std::uint8_t most = 255;

    void narrow_to(std::uint8_t from, std::uint8_t to) {
        least = std::max(least, from);
        most = std::min(most, to);
    }
    bool is_empty() const { return least > most; }
    bool contains(std::uint8_t version) const { return least <= version && version <= most; }
};

struct CommonVersions {
    CommonRange protocol;
    CommonRange application;

    void add(const ProtocolVersions& member) {
        protocol.narrow_to(member.protocol_min, member.protocol_max);
        application.narrow_to(member.delegate_min, member.delegate_max);
    }
    bool understand(const ProtocolVersions& member) const {
        return protocol.contains(member.protocol) && application.contains(member.delegate);
    }
};

// Whether the versions that each group speaks are within the range that all groups support.
bool understand_each_other(const std::map<VersionKey, VersionGroup>& groups) {
    CommonVersions common;
    for (const auto& [key, group] : groups) common.add(group.versions);
    return std::ranges::all_of(groups,
                               [&](const auto& entry) { return common.understand(entry.second.versions); });
}

void diagnose_live_versions(const Observations& seen, std::vector<Finding>& findings) {
    constexpr std::size_t groups_shown = 5;
    const auto groups = group_by_version(seen);
    if (groups.size() < 2) return;
    const bool is_harmless = understand_each_other(groups);
    Finding finding{.severity = is_harmless ? Severity::warning : Severity::error,
                    .kind = "versions",
                    .members = {},
                    .problem = "The members run different versions: ",
                    .advice = is_harmless
                                  ? "They understand each other. If an upgrade is under way, complete it."
                                  : "Some do not understand others, and refuse to merge their lists. "
                                    "Set a version that all understand, or upgrade the oldest."};
    const auto usual = std::max_element(groups.begin(), groups.end(), [](const auto& a, const auto& b) {
        return a.second.names.size() < b.second.names.size();
    });
    std::size_t count = 0;
    for (const auto& [key, group] : groups) {
        if (key != usual->first)
            finding.members.insert(finding.members.end(), group.names.begin(), group.names.end());
        if (++count > groups_shown) continue;
        finding.problem += (count == 1 ? "" : "; ") + shown(group.names) + " " +
                           verb("speak", group.names.size()) + " " + versions_text(group.versions, groups);
    }
    if (count > groups_shown) finding.problem += "; and " + std::to_string(count - groups_shown) + " more";
    finding.problem += ".";
    const auto lacks_serf = [&](const auto& one) {
        return std::ranges::any_of(groups, [&](const auto& other) {
            return needs_serf(one.second.versions, other.second.versions);
        });
    };
    if (const auto plain = std::ranges::find_if(groups, lacks_serf); plain != groups.end())
        finding.advice = advice_to_use_serf(plain->second.names);
    findings.push_back(std::move(finding));
}

// Formats a version that `common` lacks, such as "protocol version 0, whereas the live members
// support 1 to 5".
std::string foreign_version_text(const ProtocolVersions& foreign, const CommonVersions& common) {
    const auto text = [](const std::string& protocol, std::uint8_t version, CommonRange range) {
        const std::string least = range.least == range.most ? "only " : std::to_string(range.least) + " to ";
        return protocol + " version " + std::to_string(version) + ", whereas the live members support " +
               least + std::to_string(range.most);
    };
    if (!common.protocol.contains(foreign.protocol))
        return text("protocol", foreign.protocol, common.protocol);
    return text("application protocol", foreign.delegate, common.application);
}

// Entries of failed or left members with the same foreign version, and whose lists have them.
struct ForeignEntries {
    std::set<std::string> names;
    std::set<std::string> listed_by;
};

// Go: state.go verifyProtocol takes the common range from the alive entries of both lists of a
// push/pull, and then refuses the merge if any entry speaks a version outside it, whatever its
// state. A list that fails this test by itself therefore fails it with every partner. Each list is
// judged alone, because the targets may belong to different clusters.
void diagnose_departed_versions(const Observations& seen, std::vector<Finding>& findings) {
    std::map<std::string, ForeignEntries> by_version;
    for (const ObservedMember& viewer : seen.members) {
        if (!viewer.last_view) continue;
        CommonVersions common;
        for (const auto& [name, entry] : *viewer.last_view) {
            if (entry.state == NodeState::alive) common.add(entry.versions);
        }
        // The live members have no version in common, which is their fault and has its own finding.
        if (common.protocol.is_empty() || common.application.is_empty()) continue;
        for (const auto& [name, entry] : *viewer.last_view) {
            if (entry.is_live() || common.understand(entry.versions)) continue;
            ForeignEntries& entries = by_version[foreign_version_text(entry.versions, common)];
            entries.names.insert(name);
            entries.listed_by.insert(viewer.name);
        }
    }
    for (const auto& [version, entries] : by_version) {
        const std::vector<std::string> names(entries.names.begin(), entries.names.end());
        const std::vector<std::string> viewers(entries.listed_by.begin(), entries.listed_by.end());
        findings.push_back(
            {.severity = Severity::error,
             .kind = "versions",
             .members = names,
             .problem = shown(viewers) + " still " + verb("list", viewers.size()) + " " + shown(names) +
                        ", which " + (names.size() == 1 ? "has" : "have") + " failed or left, with " +
                        version + ".",
             .advice =
                 "Go nodes refuse every join and push/pull with a member that has such an entry. Members "
                 "forget it after GossipToTheDeadTime, usually within minutes, but Go's memberlist before "
                 "v0.3.1 never forgets a member that has left: restart those members."});
    }
}

}  // namespace

std::string advice_to_use_serf(const std::vector<std::string>& plain) {
    return "The others seem to run Serf or Consul, so let " + shown(plain) + " " + serf_advice + ".";
}

void diagnose_versions(const Observations& seen, std::vector<Finding>& findings) {
    diagnose_live_versions(seen, findings);
    diagnose_departed_versions(seen, findings);
}

}  // namespace memberlist::tools
