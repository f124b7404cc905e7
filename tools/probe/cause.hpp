// cause_of() turns what a tool has seen of a node into the reason why it cannot be reached.
//
// memberlist-debug-ping and the doctor both decide here, so they agree on the same evidence. All
// functions are pure. examination.hpp and doctor/observer.hpp collect the evidence.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <system_error>

namespace memberlist::tools {

// What became of a question over TCP.
enum class StreamAnswer : std::uint8_t {
    none,            ///< There was no connection.
    refused,         ///< The host refused the connection: usually, no process listens.
    silent,          ///< The node accepted the connection, but did not answer in time.
    understood,      ///< The node answered.
    closed,          ///< The node closed the connection, as it does if the label differs.
    other_key,       ///< One side encrypts and the other does not, or the keys differ.
    not_memberlist,  ///< The answer is not one of a memberlist node.
    too_large,       ///< The answer exceeds a limit of ours.
    tls_failed       ///< One side does not accept the other's certificate, or has no TLS.
};

inline bool is_listening(StreamAnswer answer) {
    return answer != StreamAnswer::none && answer != StreamAnswer::refused;
}

// Whether nothing came back, neither an answer nor a refusal. The system of a paused process
// accepts connections only until their queue is full.
inline bool has_timed_out(StreamAnswer answer) {
    return answer == StreamAnswer::none || answer == StreamAnswer::silent;
}

// What it means that a question over TCP has failed with this error, or with `timed_out`.
StreamAnswer stream_answer(const std::error_code& failure, bool was_connected);

// A change of our settings after which a node answers that seemed to have another key.
enum class Remedy : std::uint8_t {
    none,
    key_as_text,  ///< The base64 text of our key serves as the key.
    no_label      ///< Go before v0.3.0 knows no labels, and takes ours for a lack of encryption.
};

// What a tool has not tested keeps its default.
struct Evidence {
    // --- from asking the node ---
    StreamAnswer stream = StreamAnswer::none;
    std::error_code stream_failure = {};
    std::optional<bool> answers_packets = {};
    bool has_other_name = false;  ///< It answers only pings that name no node.
    Remedy remedy = Remedy::none;

    // --- from asking the other members ---
    std::optional<bool> answers_members = {};  ///< One of them has pinged it for us with success.
    bool is_asked_beside_member = false;       ///< One of them runs on this host.
    bool is_alone_on_loopback = false;         ///< Its address is a loopback one, unlike theirs.
    /// It runs on this host, which reaches them from another address than the node's.
    bool is_on_other_network = false;
    /// This host has its IP address, too, as with a container bridge, and a member at its port.
    bool shares_address_with_member = false;
};

enum class Cause : std::uint8_t {
    none,
    // The node's settings differ from ours.
    wrong_key,
    missing_key,
    needless_key,
    key_is_text,
    wrong_label,
    needless_label,
    wrong_name,
    tls,
    // The node advertises an address at which the members do not reach it.
    advertises_loopback,
    advertises_other_network,
    advertises_unroutable,
    // A part of the traffic passes.
    udp_blocked,
    tcp_blocked,
    tcp_unanswered,
    only_answers_pass,  ///< Its firewall admits packets only from where it has sent some.
    cut_off_from_here,
    // No node answers.
    closed_port,
    no_route,
    silence,
    stuck,
    other_program,
    too_large  ///< For us; the node is not at fault.
};

Cause cause_of(const Evidence& evidence);

inline bool is_wrong_address(Cause cause) {
    return cause == Cause::advertises_loopback || cause == Cause::advertises_other_network ||
           cause == Cause::advertises_unroutable;
}

}  // namespace memberlist::tools
