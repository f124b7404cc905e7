#include "doctor/version_diagnosis.hpp"

#include <algorithm>
#include <array>
#include <map>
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

// Whether the versions that each group speaks are within the range that all groups support.
bool understand_each_other(const std::map<VersionKey, VersionGroup>& groups) {
    ProtocolVersions common{.protocol_min = 0, .protocol_max = 255, .delegate_min = 0, .delegate_max = 255};
    for (const auto& [key, group] : groups) {
        common.protocol_min = std::max(common.protocol_min, group.versions.protocol_min);
        common.protocol_max = std::min(common.protocol_max, group.versions.protocol_max);
        common.delegate_min = std::max(common.delegate_min, group.versions.delegate_min);
        common.delegate_max = std::min(common.delegate_max, group.versions.delegate_max);
    }
    return std::all_of(groups.begin(), groups.end(), [&](const auto& entry) {
        const ProtocolVersions& is = entry.second.versions;
        return is.protocol >= common.protocol_min && is.protocol <= common.protocol_max &&
               is.delegate >= common.delegate_min && is.delegate <= common.delegate_max;
    });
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

}  // namespace

std::string advice_to_use_serf(const std::vector<std::string>& plain) {
    return "The others seem to run Serf or Consul, so let " + shown(plain) + " " + serf_advice + ".";
}

void diagnose_versions(const Observations& seen, std::vector<Finding>& findings) {
    diagnose_live_versions(seen, findings);
}

}  // namespace memberlist::tools
