#include "doctor/reach_diagnosis.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "doctor/finding_text.hpp"
#include "doctor/loss_diagnosis.hpp"
#include "doctor/member_evidence.hpp"
#include "doctor/pace_diagnosis.hpp"
#include "doctor/path_diagnosis.hpp"
#include "doctor/stall_diagnosis.hpp"
#include "node_client/cause_text.hpp"

namespace memberlist::tools {

namespace {

Finding about(const ObservedMember& member, Severity severity, std::string_view kind,
              const std::string& predicate, std::string advice) {
    return {.severity = severity,
            .kind = kind,
            .members = {member.name},
            .problem = shown(member) + " " + predicate + ".",
            .advice = std::move(advice)};
}

// Says whether the cluster is affected by a member that does not answer us. That it answers one
// other member is not enough to call the cluster healthy.
std::string effect_on_cluster(const ObservedMember& member, const Witnesses& witnesses) {
    if (!witnesses.unanswered.empty())
        return "The cluster may be affected, because " + shown(witnesses.unanswered) +
               " got no answer either.";
    if (member.state != NodeState::alive)
        return "The cluster may be affected, because it lists the member as " +
               std::string(node_state_name(member.state)) + ".";
    if (member.stream == StreamAnswer::silent)
        return "The member may hang at times, because it accepts our connections without answering.";
    if (!is_listening(member.stream))
        return "Their packets reach it, but a firewall may still block their connections.";
    return "The cluster is not affected.";
}

Finding about_cut_off_host(const ObservedMember& member, const Witnesses& witnesses, bool is_beside_member) {
    const std::string protocols = member.stream == StreamAnswer::understood ? "over UDP" : "over UDP or TCP";
    std::string advice =
        effect_on_cluster(member, witnesses) +
        " If this host will join the cluster, allow UDP and TCP between the two; otherwise, run "
        "the doctor on a member's host.";
    if (is_beside_member && member.stream == StreamAnswer::understood)
        advice =
            "Its firewall may let in only answers, and so only the packets of members that it has lately "
            "pinged. Allow UDP to port " +
            std::to_string(member.address.port) + " on its host.";
    return about(member, Severity::warning, "unreachable-from-here",
                 "does not answer this host " + protocols + ", but it answers " + shown(witnesses.answered),
                 std::move(advice));
}

Finding about_closed_firewall(const ObservedMember& member, const Witnesses& witnesses) {
    return about(
        member, Severity::error, "tcp-blocked",
        "accepts no TCP connection from this host, where a member runs, although it answers the pings of " +
            shown(witnesses.answered),
        "Its firewall probably lets in only answers. Allow TCP and UDP to port " +
            std::to_string(member.address.port) +
            " on its host. Until then, reliable messages to it and joins through it fail.");
}

Finding about_address(const Observations& seen, const ObservedMember& member, Cause cause) {
    std::string flaw = "an address that the other members do not reach";
    if (cause == Cause::advertises_loopback) flaw = "a loopback address, which other hosts cannot reach";
    if (cause == Cause::advertises_unroutable) flaw = "an address to which this host has no route";
    std::string advice =
        "Make it bind to and advertise an address that the members can reach (--bind and --advertise, or "
        "BindAddr and AdvertiseAddr in Go).";
    if (const auto outward = outward_addresses(seen);
        member.is_on_this_host() && member.answers_packets && !outward.empty())
        advice += " This host reaches them from " + outward.begin()->to_string() + ".";
    if (cause != Cause::advertises_loopback) advice += " If the address is right, check the routes to it.";
    return about(member, Severity::error, "unreachable", "advertises " + flaw, std::move(advice));
}

// The finding for a member whose answers we cannot read. Members read more than we do while a key
// is introduced or replaced, so a member that answers them needs no other key.
Finding about_key(const ObservedMember& member, Cause cause, const Witnesses& witnesses) {
    const bool fits_cluster = !witnesses.answered.empty() && witnesses.unanswered.empty();
    const auto finding = [&](const std::string& predicate, std::string advice) {
        if (!fits_cluster) return about(member, Severity::error, "key", predicate, std::move(advice));
        return about(member, Severity::warning, "key",
                     predicate + ", and answers " + shown(witnesses.answered), std::move(advice));
    };
    if (cause == Cause::sends_plaintext && !witnesses.unanswered.empty())
        return finding("sends plain text, and does not answer " + shown(witnesses.unanswered),
                       "If it has lost the cluster's key, install that. If it has the key, remove "
                       "--verify-outgoing false, because the others no longer accept plain text.");
    if (cause == Cause::sends_plaintext)
        return finding(
            "sends plain text",
            "It has no key, or does not use one yet (--verify-outgoing false), which is right while a key is "
            "being introduced. Finish each round on all members before you start the next.");
    if (cause == Cause::missing_key)
        return finding(
            "encrypts, unlike the doctor",
            "That is right while a key is being introduced, from the second round on. Finish each round on "
            "all members before you start the next. To check this member, give the doctor its key.");
    if (fits_cluster)
        return finding(
            "encrypts with a key that the doctor lacks",
            "That is right while a key is being replaced. Give the doctor all keys of the cluster.");
    return finding("is running, but does not share the cluster's key",
                   "Compare its keys with those of another member, by their fingerprints (memberlist-agent "
                   "keys), and install the missing one.");
}

// The finding for a member that answers pings, but not over TCP.
Finding about_streams(const Observations& seen, const ObservedMember& member) {
    const std::string consequence =
        "Until then, nodes cannot join through the member or compare their lists with it.";
    if (seen.uses_udp && !is_listening(member.stream)) {
        return about(member, Severity::error, "tcp-blocked", "answers over UDP, but not over TCP",
                     "Allow TCP to port " + std::to_string(member.address.port) +
                         " on the member's host and in any firewalls in between. " + consequence);
    }
    std::string advice = "Look at the member's log and CPU usage, and at any firewalls in between. ";
    if (member.stream == StreamAnswer::silent) advice += std::string(mtu_advice) + " ";
    return about(member, Severity::error, "tcp-unanswered",
                 "accepts TCP connections, but does not answer correctly: " + member.stream_error,
                 advice + consequence);
}

// The finding for a member that answers over TCP, but not our pings.
Finding about_packets(const Observations& seen, const ObservedMember& member) {
    std::string advice =
        "Allow UDP to and from port " + std::to_string(member.address.port) +
        " on the member's host and in any firewalls in between. Without it, gossip does not arrive.";
    if (member.is_on_other_host() && outward_addresses(seen).empty())
        advice += " No other host answers over UDP either, so check this host's firewall, too.";
    return about(member, Severity::error, "udp-blocked", "answers over TCP, but not over UDP",
                 std::move(advice));
}

// The finding for a member that answers nothing.
Finding about_silence(const ObservedMember& member) {
    if (member.stream == StreamAnswer::silent) {
        return about(member, Severity::error, "stuck", "accepts TCP connections, but never answers",
                     std::string("The process may be paused, stuck or overloaded, or a proxy in front of it "
                                 "passes nothing on. Look at its CPU usage and its log. ") +
                         mtu_advice);
    }
    if (member.state == NodeState::dead) {
        return about(member, Severity::warning, "failed", "has failed, and still does not answer",
                     "If it is running, check the address that it advertises, and its firewall; otherwise, "
                     "start it. If it is gone for good, Go members soon forget it, but C++ members keep "
                     "trying to reach it for a day by default. To stop them, run: memberlist-agent "
                     "force-leave " +
                         shown(member.name));
    }
    const std::string listed =
        ", although the cluster lists it as " + std::string(node_state_name(member.state));
    if (member.stream == StreamAnswer::refused) {
        return about(
            member, Severity::error, "unreachable", "is not running at this address" + listed,
            "Start it, or correct the address that it advertises. If it is running there, a firewall "
            "is refusing connections to it.");
    }
    return about(member, Severity::error, "unreachable", "answers neither over UDP nor over TCP" + listed,
                 "Check its host, the address that it advertises, and that firewalls allow UDP and TCP to "
                 "port " +
                     std::to_string(member.address.port) + ".");
}

Finding about_other_node(const Observations& seen, const ObservedMember& member) {
    Finding finding{.severity = Severity::warning,
                    .kind = "other-name",
                    .members = {member.name},
                    .problem = "The node at " + member.address.to_string() + " does not answer to the name " +
                               shown(member.name),
                    .advice =
                        "Probably the member was renamed, or another node took over its address. The cluster "
                        "soon forgets the old name."};
    for (const ObservedMember& other : seen.members) {
        if (other.address != member.address || !other.answers_packets) continue;
        finding.members.push_back(other.name);
        finding.problem += ", but to " + shown(other.name);
        break;
    }
    finding.problem += ".";
    return finding;
}

// Adds one finding for each address at which several former names are listed, and returns these
// addresses.
std::set<SocketAddress> diagnose_restarts(const Observations& seen, std::vector<Finding>& findings) {
    std::map<SocketAddress, std::vector<std::string>> former_names;
    for (const ObservedMember& member : seen.members) {
        if (member.is_other_node) former_names[member.address].push_back(member.name);
    }
    std::set<SocketAddress> addresses;
    for (const auto& [address, names] : former_names) {
        if (names.size() < 2) continue;
        addresses.insert(address);
        findings.push_back(
            {.severity = Severity::warning,
             .kind = "other-name",
             .members = names,
             .problem = "The node at " + address.to_string() + " has probably restarted " +
                        std::to_string(names.size()) +
                        " times, each time with a new name: it no longer answers to " + shown(names) + ".",
             .advice = "It may be in a crash loop: look at its log and at its count of restarts. The cluster "
                       "soon forgets the old names."});
    }
    return addresses;
}

// Whether no member answers over UDP, but several do over TCP. The cause is then probably a shared
// firewall, not each member.
bool is_udp_blocked_for_all(const Observations& seen) {
    const auto answers_packets = [](const ObservedMember& member) { return member.answers_packets; };
    const auto answers_streams = [&](const ObservedMember& member) {
        return member.stream == StreamAnswer::understood && !stall_explains_pings(seen, member);
    };
    return std::none_of(seen.members.begin(), seen.members.end(), answers_packets) &&
           std::count_if(seen.members.begin(), seen.members.end(), answers_streams) > 1;
}

Finding about_blocked_udp(const Observations& seen) {
    Finding finding{.severity = Severity::error,
                    .kind = "udp-blocked",
                    .members = {},
                    .problem = "No member answers over UDP, but they answer over TCP.",
                    .advice =
                        "Allow UDP, not only TCP, in firewalls and security groups. To see whether only "
                        "this host is cut off, run the doctor on a member's host."};
    for (const ObservedMember& member : seen.members) {
        if (member.stream == StreamAnswer::understood) finding.members.push_back(member.name);
    }
    return finding;
}

Finding about_member(const Observations& seen, std::size_t index) {
    const ObservedMember& member = seen.members[index];
    const Evidence evidence = evidence_about(seen, index);
    switch (const Cause cause = cause_of(evidence)) {
        case Cause::advertises_loopback:
        case Cause::advertises_other_network:
        case Cause::advertises_unroutable: return about_address(seen, member, cause);
        case Cause::wrong_name: return about_other_node(seen, member);
        case Cause::tcp_blocked:
        case Cause::tcp_unanswered: return about_streams(seen, member);
        case Cause::only_answers_pass: return about_closed_firewall(member, witnesses_of(seen, index));
        case Cause::cut_off_from_here:
            return about_cut_off_host(member, witnesses_of(seen, index), evidence.is_asked_beside_member);
        case Cause::wrong_key:
        case Cause::missing_key:
        case Cause::sends_plaintext: return about_key(member, cause, witnesses_of(seen, index));
        case Cause::wrong_label:
            return about(member, Severity::error, "label",
                         "accepts TCP connections, but closes them without an answer, as nodes with a "
                         "different label do",
                         "Compare its label with that of another member. A proxy or sidecar does the same if "
                         "the process behind it is not running.");
        case Cause::other_program:
            return about(member, Severity::error, "unreachable",
                         "does not answer as a node does: " + member.stream_error,
                         "Another program may have taken its address. Or a proxy or sidecar takes the port "
                         "for another protocol; declare it as plain TCP.");
        case Cause::tls:
            return about(member, Severity::error, "tls", "fails in TLS: " + member.stream_error,
                         "Check the doctor's own --tls-ca, --tls-cert and --tls-key: C++ members ask for a "
                         "certificate, and dskit does not. Then compare the member's files with those of "
                         "another member.");
        case Cause::udp_blocked: return about_packets(seen, member);
        default: break;
    }
    const Witnesses witnesses = witnesses_of(seen, index);
    if (is_listening(member.stream) || witnesses.answered.empty()) return about_silence(member);
    return about(
        member, Severity::error, "unreachable",
        "answers " + shown(witnesses.answered) + ", but not " + shown(witnesses.unanswered),
        "If it answers only members on its own host, it should not advertise this address. Otherwise, "
        "allow UDP and TCP to its port in all firewalls.");
}

// Returns the other members that list `member` as alive at the end of the check, or none if any of
// them lists it in another state.
std::vector<std::string> listed_alive_by(const Observations& seen, const ObservedMember& member) {
    std::vector<std::string> names;
    for (const ObservedMember& viewer : seen.members) {
        if (&viewer == &member || !viewer.last_view) continue;
        const auto entry = viewer.last_view->find(member.name);
        if (entry == viewer.last_view->end() || entry->second.address != member.address) continue;
        if (entry->second.state != NodeState::alive) return {};
        names.push_back(viewer.name);
    }
    std::sort(names.begin(), names.end());
    return names;
}

bool cannot_dial_back(const Observations& seen, const ObservedMember& member) {
    return member.dials_back == false && !is_unsteady(member) && !has_stalled(seen);
}

Finding about_member_without_udp(const Observations& seen, std::size_t index) {
    const ObservedMember& member = seen.members[index];
    if (cannot_dial_back(seen, member))
        return about(member, Severity::warning, "no-way-back",
                     "answers on our connections, but makes none to us for its packets",
                     "Run the doctor where members can dial it on any port, and with a certificate that they "
                     "accept. If theirs are valid only for servers, add --tls-verify-clients false.");
    // A member that sends its member list but does not acknowledge our ping also gets a finding of
    // the kind "no-way-back". Scripts rely on that kind, however the member was pinged.
    if (member.stream == StreamAnswer::understood && !member.is_other_node)
        return about(member, Severity::warning, "no-way-back",
                     "answers on our connections, but not our pings",
                     "Look at the member's log and CPU usage, and at any proxies in between.");
    // Without UDP, we cannot ask other members to ping this one, but their lists show what their
    // own probes have found.
    const auto viewers = listed_alive_by(seen, member);
    if (member.stream == StreamAnswer::none && member.state == NodeState::alive && !member.answers_packets &&
        !viewers.empty())
        return about(member, Severity::warning, "unreachable-from-here",
                     "does not answer this host, but is alive according to " + shown(viewers),
                     "Either only this host is cut off, or the member has just failed. Run the doctor again "
                     "in a minute, or on a member's host.");
    Finding finding = about_member(seen, index);
    for (std::string* text : {&finding.problem, &finding.advice}) {
        for (const auto& [with_udp, without] :
             {std::pair{"answers neither over UDP nor over TCP", "does not answer"},
              {"UDP and TCP", "TCP"}}) {
            if (const std::size_t at = text->find(with_udp); at != std::string::npos)
                text->replace(at, std::string_view(with_udp).size(), without);
        }
    }
    return finding;
}

// Returns the alive members that only this host seems unable to reach, in two cases. Either a
// target has answered, but no member does at its advertised address, as with a forwarded port. Or
// only the targets answer, and the others are silent, as behind a firewall. Returns none if members
// could ping each other for us, because those results tell more.
std::vector<std::string> hidden_from_here(const Observations& seen) {
    std::vector<std::string> hidden;
    bool reaches_target = false;
    bool is_refused = false;
    for (const ObservedMember& member : seen.members) {
        if (member.answers_packets || member.is_other_node || is_listening(member.stream)) {
            const auto is_here = [&](const ObservedTarget& target) {
                return target.address == member.address;
            };
            if (!seen.paths.empty() || std::ranges::none_of(seen.targets, is_here)) return {};
            reaches_target = true;
        } else if (member.state == NodeState::alive && !stall_explains_pings(seen, member)) {
            hidden.push_back(member.name);
            is_refused |= member.stream == StreamAnswer::refused;
        }
    }
    std::ranges::sort(hidden);
    return !reaches_target || (hidden.size() > 2 && !is_refused) ? hidden : std::vector<std::string>();
}

void diagnose_own_limits(const Observations& seen, std::vector<Finding>& findings) {
    std::vector<std::string> names;
    for (const ObservedMember& member : seen.members) {
        if (member.stream == StreamAnswer::too_large) names.push_back(member.name);
    }
    if (!names.empty())
        findings.push_back({Severity::warning, "doctor-limit", names,
                            "The state of " + shown(names) + " is too large to be checked.",
                            own_limit_advice});
}

Finding about_hidden_members(const std::vector<std::string>& hidden) {
    return {.severity = Severity::warning,
            .kind = "unreachable-from-here",
            .members = hidden,
            .problem = "This host does not reach " + shown(hidden) + ", which the cluster lists as alive.",
            .advice =
                "This host may reach only the target, through a forwarded port or a firewall. Or the "
                "advertised addresses are wrong, or their hosts have just failed. Run the doctor on a "
                "member's host."};
}

// Whether the member has failed our test over TCP, and no delay or loss accounts for that.
bool fails_over_streams(const Observations& seen, const ObservedMember& member) {
    if (member.stream == StreamAnswer::understood) return false;
    const bool may_be_late = pace_explains_stream(seen, member) || stall_explains(seen, member.stream);
    const bool may_be_lost = has_timed_out(member.stream) && loss_explains_silence(seen, member);
    return !may_be_late && !may_be_lost;
}

// Whether the member has answered no ping, and no loss accounts for that.
bool fails_pings(const Observations& seen, const ObservedMember& member) {
    return !member.answers_packets && !loss_explains_silence(seen, member);
}

// Adds a finding for each member with a fault that no finding about several members covers.
void diagnose_members(const Observations& seen, std::vector<Finding>& findings) {
    const bool is_udp_blocked = seen.uses_udp && is_udp_blocked_for_all(seen);
    if (is_udp_blocked) findings.push_back(about_blocked_udp(seen));
    const std::set<SocketAddress> restarting = diagnose_restarts(seen, findings);
    for (std::size_t i = 0; i < seen.members.size(); ++i) {
        const ObservedMember& member = seen.members[i];
        const bool exceeds_our_limit = member.stream == StreamAnswer::too_large;
        const bool is_name_from_crash_loop = member.is_other_node && restarting.contains(member.address);
        if (exceeds_our_limit || is_name_from_crash_loop || stall_explains_pings(seen, member)) continue;
        const bool fails_pings_by_itself = !is_udp_blocked && fails_pings(seen, member);
        const bool has_wrong_address = is_wrong_address(cause_of(evidence_about(seen, i)));
        if (fails_over_streams(seen, member) || fails_pings_by_itself || cannot_dial_back(seen, member) ||
            has_wrong_address)
            findings.push_back(seen.uses_udp ? about_member(seen, i) : about_member_without_udp(seen, i));
    }
}

}  // namespace

void diagnose_reach(const Observations& seen, std::vector<Finding>& findings) {
    diagnose_own_limits(seen, findings);
    if (const std::vector<std::string> hidden = hidden_from_here(seen); !hidden.empty()) {
        findings.push_back(about_hidden_members(hidden));
        return;
    }
    diagnose_members(seen, findings);
    diagnose_paths(seen, findings);
}

}  // namespace memberlist::tools
