// Converts members, events, replies, keys and coordinates to and from values of Serf's RPC.
#pragma once

#include <optional>
#include <vector>

#include "serf/coordinate.hpp"
#include "serf/event.hpp"
#include "serf/query.hpp"
#include "serf/rpc/codec.hpp"
#include "serf/rpc/key_answers.hpp"

namespace memberlist::serf::rpc {

// --- for the agent ---
// How IPv4 addresses are written: as the member announced them, or always with 16 bytes.
enum class AddressForm { announced, mapped };
Value to_value(const std::vector<Member>& members, AddressForm form = AddressForm::announced);
// Converts an event to a record of a stream, or returns null for an event that Go's Serf does not
// have. If the event is a query, `query_id` is the id with which the client may answer it.
Value to_value(const Event& event, std::uint64_t query_id, AddressForm form = AddressForm::announced);
Value to_value(const QueryReply& reply);
Value to_value(const KeyAnswers& answers);
Value to_value(const std::optional<Coordinate>& coordinate);

// --- for the client. Each throws nlohmann::json::exception if a field has an unexpected type ---
std::vector<Member> members_of(const Value& body);
// A query's `id` is the one to pass to RpcClient::respond().
Event event_of(const Value& record);
QueryReply reply_of(const Value& record);
KeyAnswers key_answers_of(const Value& body);
std::optional<Coordinate> coordinate_of(const Value& body);

}  // namespace memberlist::serf::rpc
