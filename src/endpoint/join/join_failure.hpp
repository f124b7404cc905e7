// The errors that the user reads when an address could not be joined.
#pragma once

#include <cstdint>
#include <optional>

#include "memberlist/address.hpp"
#include "memberlist/error.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

// Whether a memberlist node has answered, but we have not joined it.
bool is_refusal(const Error& error);
// Whether the peer has ended the stream, as a node with another label does.
bool is_hang_up(const Error& error);

// Both explain in `error` what failed and, if the cause can be guessed, what to check.
//
// The dial to `address` failed.
Error explain_dial_failure(const Error& error, const SocketAddress& address);
// The exchange failed after that. `answer_type`: the first byte of the peer's message, where it is
// known. `keyring`: ours, if we have one.
Error explain_exchange_failure(const Error& error, std::optional<std::uint8_t> answer_type,
                               const Keyring* keyring = nullptr);

// How far a join has come with one address.
enum class JoinProgress : std::uint8_t {
    waiting,    ///< Other addresses come first.
    dialed,     ///< No connection yet.
    connected,  ///< No answer yet.
    answered,   ///< It has sent its members, but perhaps does not list us.
};

// The error for an address that is still open at the deadline of the join.
Error explain_join_deadline(JoinProgress progress);

// `join_failed` with the first few failures, or `ok` if the join has succeeded or had no seeds.
// Failures that a log line would cut off are only counted.
Error explain_join(const JoinSummary& summary);

}  // namespace memberlist::endpoint
