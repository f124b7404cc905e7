// The command `reachability`: which members can reach which, with packets and over a stream.
//
// Each of our agents pings the others and reports the results (reachability_answers.hpp). Go's
// agents cannot do that, so this node sends indirect pings through them instead, which tests only
// UDP.
#pragma once

#include <string>
#include <vector>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

// Queries all live members, or only those in the argument `node`. Returns one record per pair of
// members: {"from", "to", "udp", "tcp", "heard", "asked"}.
// - `udp`, `tcp`: whether `to` answers pings; null if that is unknown.
// - `heard`: `to` gives no answer over UDP, but its packets reach `from`. So only the way from
//   `from` to `to` is blocked.
// - `asked`: false if `from` did not answer the query and we pinged through it.
// The answer has a `warning` that names the failed members, or those in `node` that are not alive.
Result<Json> find_reachability(CommandContext& node, const Json& arguments);

struct ReachabilityText {
    std::vector<std::string> lines;
    std::vector<std::string> notes;  ///< Explanations of the marks in the table.
};

// The records as a table: a row for each member that pings, and a column for each that is pinged.
// Exceptions are marked; if there are none, a last line says so.
// `lacks_members`: the answer has a warning.
ReachabilityText reachability_text(const Json& records, bool lacks_members = false);

}  // namespace memberlist::agent
