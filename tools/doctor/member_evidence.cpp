#include "doctor/member_evidence.hpp"

#include <algorithm>

#include "doctor/loss_diagnosis.hpp"
#include "doctor/pace_diagnosis.hpp"

namespace memberlist::tools {

namespace {

// Whether the member is unreachable from other hosts. Members that share its host reach it even at
// a wrong address, so only pings from members known to run elsewhere count. If the member runs on
// the doctor's host, we count pings from members on other hosts. If the doctor cannot reach the
// member at all, we count pings from members on the doctor's host.
bool is_missed_across_hosts(const Observations& seen, std::size_t index) {
    const ObservedMember& member = seen.members[index];
    const bool runs_here = member.answers_packets && member.is_on_this_host();
    const bool is_out_of_reach = !member.answers_packets && !is_listening(member.stream);
    bool is_missed = false;
    for (const ObservedPath& path : seen.paths) {
        const ObservedMember& witness = seen.members[path.from];
        const bool crosses_hosts =
            (runs_here && witness.is_on_other_host()) || (is_out_of_reach && witness.is_on_this_host());
        if (path.to != index || !crosses_hosts) continue;
        if (path.is_answered) return false;
        is_missed |= !is_inconclusive(seen, path);
    }
    return is_missed;
}

// Whether the member answers other members' pings. Absent if none has pinged it for us, or if the
// answers may only have been late or lost.
std::optional<bool> answers_members(const Observations& seen, std::size_t member) {
    if (is_missed_across_hosts(seen, member)) return false;
    std::optional<bool> answers;
    for (const ObservedPath& path : seen.paths) {
        if (path.to != member) continue;
        if (path.is_answered) return true;
        if (!is_inconclusive(seen, path)) answers = false;
    }
    if (answers.has_value() || is_unsteady(seen.members[member])) return answers;
    // Members that consider this member dead are not asked to ping it. Use the pings that this
    // member has sent to others instead: their answers go to the address that it advertises, so
    // they test that address, too.
    for (const ObservedPath& path : seen.paths) {
        if (path.from != member) continue;
        if (path.is_answered) return std::nullopt;
        if (seen.members[path.to].answers_packets && !is_inconclusive(seen, path)) answers = false;
    }
    return answers;
}

// Whether another member on this host uses the same port, and so may answer at this member's
// address: one that is bound to 0.0.0.0 answers at every address of its host. False if an answering
// member advertises exactly this address, because it has then just replaced this member.
bool shares_address_with_member(const Observations& seen, const ObservedMember& member) {
    bool is_shared = false;
    for (const ObservedMember& other : seen.members) {
        if (!other.answers_packets) continue;
        if (other.address == member.address) return false;
        is_shared |= other.is_on_this_host() && other.address.port == member.address.port;
    }
    return is_shared && member.is_on_this_host();
}

}  // namespace

bool is_inconclusive(const Observations& seen, const ObservedPath& path) {
    return pace_explains_path(seen, path) || loss_explains_silence(seen, seen.members[path.from]) ||
           loss_explains_silence(seen, seen.members[path.to]);
}

Witnesses witnesses_of(const Observations& seen, std::size_t member) {
    Witnesses witnesses;
    for (const ObservedPath& path : seen.paths) {
        if (path.to != member) continue;
        (path.is_answered ? witnesses.answered : witnesses.unanswered)
            .push_back(seen.members[path.from].name);
    }
    std::ranges::sort(witnesses.answered);
    std::ranges::sort(witnesses.unanswered);
    return witnesses;
}

Evidence evidence_about(const Observations& seen, std::size_t index) {
    const ObservedMember& member = seen.members[index];
    Evidence evidence{.stream = member.stream,
                      .stream_failure = member.stream_failure,
                      .answers_packets = member.answers_packets,
                      .has_other_name = member.is_other_node,
                      .answers_members = answers_members(seen, index),
                      .shares_address_with_member = shares_address_with_member(seen, member)};
    for (const ObservedMember& other : seen.members) {
        if (&other == &member || !other.answers_packets) continue;
        evidence.is_asked_beside_member |= other.is_on_this_host();
        evidence.is_alone_on_loopback |= member.address.ip.is_loopback() && !other.address.ip.is_loopback();
    }
    const std::set<IpAddress> outward = outward_addresses(seen);
    evidence.is_on_other_network =
        member.is_on_this_host() && !outward.empty() && !outward.contains(member.address.ip);
    return evidence;
}

std::set<IpAddress> outward_addresses(const Observations& seen) {
    std::set<IpAddress> addresses;
    for (const ObservedMember& member : seen.members) {
        if (member.is_on_other_host() && member.answers_packets && member.asked_from)
            addresses.insert(*member.asked_from);
    }
    return addresses;
}

}  // namespace memberlist::tools
