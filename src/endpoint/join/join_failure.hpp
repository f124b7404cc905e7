// Classifies the failures of a join, and makes the errors that the user reads about them.
#pragma once

#include <cstdint>
#include <optional>

#include "core/sync/own_record.hpp"
#include "memberlist/address.hpp"
#include "memberlist/error.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

// Whether `error` shows that a memberlist node has answered, but that we could not join it.
bool is_refusal(const Error& error);
// Whether `error` shows that the peer has ended the stream, as a node with another label does.
bool is_hang_up(const Error& error);
// Whether every failure of the join is `own_address`, as is usual for the first node of a cluster.
bool leads_only_to_us(const JoinSummary& summary);

// Returns `error` with a text that says why the dial to `address` has failed, and what to check.
Error explain_dial_failure(const Error& error, const SocketAddress& address);
// The same for an exchange that has failed on an open stream. `answer_type`: the first byte of the
// peer's message, where it is known. `keyring`: this node's keyring, if it has one.
Error explain_exchange_failure(const Error& error, std::optional<std::uint8_t> answer_type,
                               const Keyring* keyring = nullptr, bool is_state_too_large = false);
// Returns `join_refused`, with a text about `record`, which the peer lists under our name.
Error refusal_of(const std::optional<core::OwnRecord>& record);
// Adds a hint to `error` if `port` is known to serve another protocol than gossip.
Error with_port_advice(Error error, std::uint16_t port);

// How far a join has come with one address.
enum class JoinProgress : std::uint8_t {
    waiting,    ///< The address has not been dialed yet.
    dialed,     ///< The address has been dialed, but has not accepted the connection.
    connected,  ///< The peer has accepted the connection.
    answered,   ///< The peer has sent its members, without a proof that it lists us.
};

// The error for an address that is still open at the deadline of the join.
Error explain_join_deadline(JoinProgress progress);

// Returns `join_failed` with the texts of the first few failures, or `ok` if the join has succeeded
// or had no seeds. Failures that a log line would cut off are only counted.
Error explain_join(const JoinSummary& summary);

}  // namespace memberlist::endpoint
