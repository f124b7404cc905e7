// Made-up observations of a healthy cluster, for tests to put trouble into.
#pragma once

#include "doctor/diagnosis.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {

inline SocketAddress test_address(int host) {
    return SocketAddress::parse("10.0.0." + std::to_string(host) + ":7946").value();
}

// Members that answer, see each other and are at the addresses 10.0.0.1, 10.0.0.2, and so on.
inline Observations healthy_cluster(const std::vector<std::string>& names) {
    Observations seen;
    seen.targets.push_back({.text = "10.0.0.1", .answer = StreamAnswer::understood});
    seen.listed = names.size();
    seen.packet_bytes = 1400;
    View view;
    for (const std::string& name : names) {
        const SocketAddress address = test_address(static_cast<int>(seen.members.size()) + 1);
        view[name] = {.address = address, .incarnation = 1};
        seen.members.push_back({.name = name,
                                .address = address,
                                .answers_packets = true,
                                .stream = StreamAnswer::understood,
                                .packet_bytes = 1400});
    }
    for (ObservedMember& member : seen.members) member.first_view = member.last_view = view;
    for (std::size_t from = 0; from < names.size(); ++from) {
        for (std::size_t to = 0; to < names.size(); ++to) {
            if (from != to) seen.paths.push_back({.from = from, .to = to, .is_answered = true});
        }
    }
    return seen;
}

// The only finding.
inline Finding only_finding(const Observations& seen) {
    const auto findings = diagnose(seen);
    for (const Finding& finding : findings) UNSCOPED_INFO(std::string(finding.kind) + ": " + finding.problem);
    REQUIRE(findings.size() == 1);
    return findings.front();
}

// Changes both lists of a member.
template <class Change>
void change_views(ObservedMember& member, Change change) {
    change(*member.first_view);
    change(*member.last_view);
}

}  // namespace memberlist::tools
