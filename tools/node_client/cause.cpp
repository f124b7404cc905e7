#include "node_client/cause.hpp"

#include "memberlist/error.hpp"
#include "transports/link.hpp"

namespace memberlist::tools {

namespace {

// Whether this host has no route to the node. `host_unreachable` does not count, because a host
// that is down causes that error, and so do some firewalls.
bool lacks_route(const Evidence& evidence) {
    return evidence.stream_failure == std::errc::network_unreachable;
}

// Looks for a fault in the address that the node advertises. If a member reaches the node there,
// the address is right, however odd it looks, as behind a NAT.
Cause cause_in_address(const Evidence& evidence) {
    if (evidence.answers_members == true) return Cause::none;
    const bool is_missed = evidence.answers_members == false;
    if (evidence.is_alone_on_loopback && (is_missed || evidence.answers_packets == false))
        return Cause::advertises_loopback;
    if (evidence.is_on_other_network && is_missed && evidence.answers_packets == true)
        return Cause::advertises_other_network;
    if (evidence.shares_address_with_member && evidence.has_other_name)
        return Cause::advertises_other_network;
    if (evidence.is_asked_beside_member && lacks_route(evidence)) return Cause::advertises_unroutable;
    return Cause::none;
}

// Finds out how the node's key differs from ours. A node encrypts its error reply if it encrypts
// everything else, so the way in which reading failed shows which side encrypts. A node that does
// not encrypt may still have a key.
Cause cause_in_key(const Evidence& evidence) {
    if (evidence.remedy == Remedy::key_as_text) return Cause::key_is_text;
    if (evidence.remedy == Remedy::no_label) return Cause::needless_label;
    if (evidence.remedy == Remedy::accept_plaintext) return Cause::unused_key;
    if (evidence.remedy == Remedy::replace_key) return Cause::unused_wrong_key;
    if (evidence.stream_failure == Errc::not_decryptable) return Cause::missing_key;
    if (evidence.stream_failure == Errc::not_encrypted) return Cause::sends_plaintext;
    return evidence.remedy == Remedy::convert_key ? Cause::key_is_hexadecimal : Cause::wrong_key;
}

// Explains why we got no TCP connection. If members reach the node, a firewall may be shutting out
// other hosts, such as this one, on purpose.
Cause cause_without_connection(const Evidence& evidence) {
    if (evidence.answers_members == true)
        return evidence.is_asked_beside_member ? Cause::only_answers_pass : Cause::cut_off_from_here;
    if (evidence.stream == StreamAnswer::refused) return Cause::closed_port;
    return lacks_route(evidence) ? Cause::no_route : Cause::silence;
}

}  // namespace

StreamAnswer stream_answer(const std::error_code& failure, bool was_connected) {
    if (transports::is_tls_failure(failure)) return StreamAnswer::tls_failed;
    if (!was_connected)
        return failure == std::errc::connection_refused ? StreamAnswer::refused : StreamAnswer::none;
    if (failure == Errc::timed_out) return StreamAnswer::silent;
    // A peer that closes the connection without reading everything resets it.
    if (failure == Errc::stream_closed || failure == std::errc::connection_reset ||
        failure == std::errc::broken_pipe)
        return StreamAnswer::closed;
    for (const Errc code :
         {Errc::decrypt_failed, Errc::not_encrypted, Errc::not_decryptable, Errc::remote_error}) {
        if (failure == code) return StreamAnswer::other_key;
    }
    return failure == Errc::limit_exceeded ? StreamAnswer::too_large : StreamAnswer::not_memberlist;
}

Cause cause_of(const Evidence& evidence) {
    if (const Cause cause = cause_in_address(evidence); cause != Cause::none) return cause;
    if (evidence.has_other_name) return Cause::wrong_name;
    // An answer to a ping proves that the node runs, and has our key and our label.
    const bool has_failed =
        evidence.stream != StreamAnswer::understood && evidence.stream != StreamAnswer::too_large;
    if (evidence.answers_stream_ping && has_failed) return Cause::push_pull_unanswered;
    if (evidence.answers_packets == true && evidence.stream != StreamAnswer::too_large) {
        if (evidence.stream == StreamAnswer::understood) return Cause::none;
        return is_listening(evidence.stream) ? Cause::tcp_unanswered : Cause::tcp_blocked;
    }
    const auto unless_members_reach_it = [&](Cause cause) {
        return evidence.answers_members == true ? Cause::cut_off_from_here : cause;
    };
    switch (evidence.stream) {
        case StreamAnswer::understood:
            return evidence.answers_packets == false ? unless_members_reach_it(Cause::udp_blocked)
                                                     : Cause::none;
        case StreamAnswer::other_key: return cause_in_key(evidence);
        case StreamAnswer::closed: return unless_members_reach_it(Cause::wrong_label);
        case StreamAnswer::tls_failed: return Cause::tls;
        case StreamAnswer::too_large: return Cause::too_large;
        case StreamAnswer::not_memberlist: return unless_members_reach_it(Cause::other_program);
        case StreamAnswer::silent: return unless_members_reach_it(Cause::stuck);
        case StreamAnswer::none:
        case StreamAnswer::refused: break;
    }
    return cause_without_connection(evidence);
}

}  // namespace memberlist::tools
