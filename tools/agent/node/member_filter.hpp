// Selects members by regular expressions, as Go's agent does.
#pragma once

#include <functional>
#include <vector>

#include "memberlist/result.hpp"
#include "serf/rpc_client.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

// Calls `visit` for each member, until it returns false. Never copies many members at once, because
// others decide how many there are and which tags they have.
void visit_members(const serf::Serf& serf, const std::function<bool(serf::Member&)>& visit);

// Errors:
// - `invalid_argument`: an expression is malformed, is longer than 8 KiB or needs more than 1 MiB
//   of memory, or more than 16 tags have one.
// - `timed_out`: compiling and matching take longer than five seconds.
Result<std::vector<serf::Member>> find_members(const serf::Serf& serf,
                                               const serf::MemberExpressions& expressions);

}  // namespace memberlist::agent
