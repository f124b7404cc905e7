// How a thread waits for an operation of a node.
//
// The node itself ends an operation at its timeout. But it stands still while a callback waits for
// a lock that the caller holds, or while no thread runs its executor. So the caller watches the
// timeout, too, and gives up a little later. It cancels nothing: a leave must still be announced,
// and the timeout ends the operation once the node runs again. So an operation must not refer to
// its caller's stack.
#pragma once

#include <string_view>

#include "api/running_node.hpp"

namespace memberlist::api {

// Starts an operation that ends by calling `done`, and returns its timeout. With a timeout, `done`
// may outlive the wait.
using StartOperation = FunctionRef<Duration(RunningNode::Done done)>;

// Fails with the operation's error, with `timed_out`, or in a callback with `would_deadlock`, whose
// detail names `alternative`.
Result<endpoint::Finish> wait_for(RunningNode& node, std::string_view alternative, StartOperation start);

// The same for joins. If the caller gives up, it gets what has been joined so far, and a join that
// has not begun never does.
Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Join join);
Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Rejoin rejoin);

// The same for a user message, which is dropped if the caller gives up before it has begun.
Result<endpoint::Finish> wait_for_send(RunningNode& node, endpoint::SendReliable send);

// The same for request_owner(). Its filter may refer to the caller's stack, so the node has it only
// until this returns, and this waits for a filter that is running.
Result<endpoint::Finish> wait_for_owner(RunningNode& node, OwnerRequests::Arguments arguments);

// The `alternative` for a caller that does not know the name of its function.
inline constexpr std::string_view any_start_function =
    "the start_ function of the same name, or another thread";

}  // namespace memberlist::api
