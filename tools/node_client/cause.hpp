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

// The outcome of sending a node a message over TCP and waiting for its answer.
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

// Whether nothing came back, neither an answer nor a refusal. A paused process can cause both
// `silent` and `none`, because its system accepts connections only until the listen queue is full.
inline bool has_timed_out(StreamAnswer answer) {
    return answer == StreamAnswer::none || answer == StreamAnswer::silent;
}

// Classifies the error with which an exchange over TCP has failed. Pass `timed_out` if no answer
// came in time.
StreamAnswer stream_answer(const std::error_code& failure, bool was_connected);

// A change to our settings that made a node answer, although it seemed to have another key.
enum class Remedy : std::uint8_t {
    none,
    key_as_text,  ///< The node uses the base64 text of our key as its key, without decoding it.
    /// The node answers if we send no label. Go's memberlist before v0.3.0 knows no labels, and
    /// mistakes a labeled message for an unencrypted one.
    no_label,
    /// The node answers our encrypted ping if we accept plain text. So it has our key, but does not
    /// encrypt, as in the first round of introducing a key.
    accept_plaintext,
    /// The node says in plain text that none of its keys fits. So it has a key, but not ours. This
    /// one is not tried.
    replace_key,
    /// None of the above helps, and a key of ours was given in hexadecimal. This one is not tried:
    /// the key has to be converted even if it is not the node's.
    convert_key
};

// What a tool has found out about a node. Fields that the tool has not tested keep their defaults.
struct Evidence {
    // --- from asking the node ---
    StreamAnswer stream = StreamAnswer::none;
    std::error_code stream_failure = {};
    std::optional<bool> answers_packets = {};
    /// `stream` is the outcome of a push/pull, and the node has answered a ping over TCP.
    bool answers_stream_ping = false;
    bool has_other_name = false;  ///< The node answers only pings that name no node.
    Remedy remedy = Remedy::none;

    // --- from asking the other members ---
    /// Whether another member has successfully pinged the node for us.
    std::optional<bool> answers_members = {};
    /// Another member runs on the same host as this tool.
    bool is_asked_beside_member = false;
    /// The node has a loopback address, and another member does not.
    bool is_alone_on_loopback = false;
    /// The node runs on this host, but this host reaches the other members from an address other
    /// than the node's.
    bool is_on_other_network = false;
    /// This host also has the node's IP address, as with a container bridge, and another member on
    /// this host uses the node's port.
    bool shares_address_with_member = false;
};

enum class Cause : std::uint8_t {
    none,
    // The node's settings differ from ours.
    wrong_key,
    missing_key,
    sends_plaintext,   ///< The node does not encrypt, and may or may not have our key.
    unused_key,        ///< The node has our key, but does not encrypt.
    unused_wrong_key,  ///< The node has another key, and does not encrypt.
    key_is_text,
    key_is_hexadecimal,
    wrong_label,
    needless_label,
    wrong_name,
    tls,
    // The node advertises an address at which the members do not reach it.
    advertises_loopback,
    advertises_other_network,
    advertises_unroutable,
    // Only some of the traffic gets through.
    udp_blocked,
    tcp_blocked,
    tcp_unanswered,
    push_pull_unanswered,
    /// The node's firewall admits packets only from addresses to which the node has sent some.
    only_answers_pass,
    cut_off_from_here,
    // No node answers.
    closed_port,
    no_route,
    silence,
    stuck,
    other_program,
    too_large  ///< The answer exceeds a limit of this tool; the node is not at fault.
};

Cause cause_of(const Evidence& evidence);

inline bool is_wrong_address(Cause cause) {
    return cause == Cause::advertises_loopback || cause == Cause::advertises_other_network ||
           cause == Cause::advertises_unroutable;
}

}  // namespace memberlist::tools
