// Selects members by regular expressions, as Go's agent does.
#pragma once

#include "base/function_ref.hpp"
#include "memberlist/result.hpp"
#include "serf/core/undecoded_members.hpp"
#include "serf/rpc_client.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

// Calls `visit` for each member that matches. Decodes no member's tags. After an error, some
// members may have been visited.
// Errors:
// - `invalid_argument`: an expression is malformed, is longer than 8 KiB or needs more than 1 MiB
//   of memory, or more than 16 tags have one.
// - `timed_out`: compiling and matching take longer than five seconds.
Result<void> visit_matching_members(const serf::Serf& serf, const serf::MemberExpressions& expressions,
                                    FunctionRef<void(const serf::KnownMember&)> visit);

}  // namespace memberlist::agent
