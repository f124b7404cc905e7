#include "endpoint/join/join_failure.hpp"

#include <algorithm>
#include <array>

#include "base/advice.hpp"
#include "memberlist/text.hpp"
#include "security/wipe.hpp"
#include "wire/message.hpp"

namespace memberlist::endpoint {

namespace {

Error explained(const Error& error, const std::string& text) { return {error.code, text}; }

bool lacks_zone(const SocketAddress& address) {
    const BytesView ip = address.ip.mapped_bytes();
    const bool is_link_local = ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80;
    return is_link_local && address.scope_id == 0;
}

bool is_message_type(std::uint8_t byte) {
    return byte <= static_cast<std::uint8_t>(wire::MessageType::error) ||
           byte == static_cast<std::uint8_t>(wire::MessageType::has_label);
}

// The peer reports its error as free text, so we can only look for a word.
bool is_about_encryption(const Error& error) { return error.detail.find("crypt") != std::string::npos; }

// A text of 32 letters or digits is valid base64, too, of 24 bytes. Few real keys have that size.
std::string question_about_key(const Keyring* keyring) {
    bool may_be_text = false;
    for (Bytes& key : keyring != nullptr ? keyring->keys() : std::vector<Bytes>()) {
        may_be_text |= key.size() == 24;
        security::wipe(key);
    }
    std::string question = "do both nodes have the same encryption key?";
    if (may_be_text)
        question.append(" If a Go program uses a text of 32 characters as its key, ").append(key_text_advice);
    return question;
}

}  // namespace

bool is_refusal(const Error& error) {
    constexpr std::array refusals{Errc::join_refused,          Errc::remote_error,
                                  Errc::decrypt_failed,        Errc::not_encrypted,
                                  Errc::not_decryptable,       Errc::unsupported_encryption,
                                  Errc::incompatible_protocol, Errc::refused_by_policy};
    return std::ranges::any_of(refusals, [&](Errc code) { return error.code == code; });
}

bool is_hang_up(const Error& error) {
    return error.code == Errc::stream_closed || error.code == std::errc::connection_reset ||
           error.code == std::errc::broken_pipe;
}

bool leads_only_to_us(const JoinSummary& summary) {
    const auto is_ours = [](const SeedFailure& failure) { return failure.error.code == Errc::own_address; };
    return std::ranges::all_of(summary.failures(), is_ours);
}

Error explain_dial_failure(const Error& error, const SocketAddress& address) {
    if (error.code == Errc::limit_exceeded) return error;  // our own limit; nothing was dialed
    const std::string text = "cannot connect: " + error.message();
    if (lacks_zone(address))
        return explained(error, text + "; a link-local address needs a zone, such as [fe80::1%eth0]");
    if (error.code == std::errc::connection_refused)
        return explained(error, text + "; is a node running there, and is the port right?");
    if (error.code == std::errc::timed_out)
        return explained(error, text + "; is the host up, and do all firewalls let TCP through?");
    if (error.code == std::errc::network_unreachable || error.code == std::errc::host_unreachable)
        return explained(error, text + "; check the address and the routes of this host");
    return explained(error, text);
}

Error explain_exchange_failure(const Error& error, std::optional<std::uint8_t> answer_type,
                               const Keyring* keyring, bool is_state_too_large) {
    if (answer_type && !is_message_type(*answer_type))
        return {Errc::unknown_message_type, "not a memberlist node (its answer began with byte " +
                                                std::to_string(*answer_type) + "); check the port"};
    if (error.code == Errc::stream_closed || error.code == std::errc::connection_reset)
        return explained(
            error,
            "the peer closed the stream before its answer was complete; do both nodes have the same label "
            "and the same encryption key?");
    if (error.code == Errc::timed_out)
        return explained(error, "connected, but got no answer in time; is it a memberlist node?");
    if (error.code == Errc::decrypt_failed ||
        (error.code == Errc::remote_error && is_about_encryption(error)))
        return explained(error, error.message() + "; " + question_about_key(keyring));
    if (is_state_too_large)
        return explained(
            error, error.message() + "; if the cluster's state is that large, raise limits.state_bytes");
    if (error.code == Errc::not_encrypted)
        return explained(
            error, error.message() + "; this node has an encryption key, but the peer sends plain text");
    if (error.code == Errc::not_decryptable)
        return explained(error, error.message() + "; the peer encrypts, but this node has no key");
    return error;
}

Error refusal_of(const std::optional<core::OwnRecord>& record) {
    const std::string answered = "the peer answered, but ";
    const std::string guess = ": refused by its merge delegate, its allowed networks or its versions?";
    if (!record) return {Errc::join_refused, answered + "does not list us" + guess};
    const std::string state(node_state_name(record->state));
    if (!record->is_here) {
        return {Errc::join_refused,
                answered + "knows our name as that of a node at " + record->address.to_string() +
                    ", which is " + state +
                    "; if this node has restarted at a new address, that record has to expire, "
                    "which --dead-node-reclaim-time (Config::dead_node_reclaim_time) on the other "
                    "members speeds up; otherwise, give each node its own name"};
    }
    return {Errc::join_refused, answered + "lists us as " + state + guess};
}

Error with_port_advice(Error error, std::uint16_t port) {
    const std::string advice = port_advice(port);
    if (!advice.empty() && error.code != Errc::own_address)
        error.detail = error.message() + " (" + advice + ")";
    return error;
}

Error explain_join_deadline(JoinProgress progress) {
    switch (progress) {
        case JoinProgress::waiting:
            return {Errc::timed_out,
                    "not tried before the join's deadline; allow more time, or name fewer seeds"};
        case JoinProgress::dialed:
            return {Errc::timed_out,
                    "cannot connect before the join's deadline; is the host up, and do all firewalls let TCP "
                    "through?"};
        case JoinProgress::connected:
            return {Errc::timed_out,
                    "connected, but got no answer before the join's deadline; is it a memberlist node?"};
        case JoinProgress::answered: break;
    }
    return {
        Errc::timed_out,
        "the peer answered, but did not show before the join's deadline that it lists us; allow more time"};
}

Error explain_join(const JoinSummary& summary) {
    constexpr std::size_t failures_told_max = 8;
    constexpr std::size_t bytes_max = message_bytes_shown - 256;  // callers add words of their own
    const auto failures = summary.failures();
    if (summary.joined > 0 || failures.empty()) return Errc::ok;
    Error error = Errc::join_failed;
    std::size_t told = 0;
    for (; told < std::min(failures.size(), failures_told_max); ++told) {
        const std::string text = "failed to join " + failures[told].message();
        if (told > 0 && error.detail.size() + text.size() > bytes_max) break;
        error.detail += (told > 0 ? "; " : "") + text;
    }
    if (failures.size() > told) error.detail += "; and " + std::to_string(failures.size() - told) + " more";
    return error;
}

}  // namespace memberlist::endpoint
