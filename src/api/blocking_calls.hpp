// How a thread waits for an operation of a node.
//
// A caller that gives up (net/await_engine.hpp) cancels nothing: a leave must still be announced,
// and the operation goes on once the node runs again. So it must not refer to its caller's stack.
#pragma once

#include <string_view>

#include "api/running_node.hpp"
#include "net/await_engine.hpp"

namespace memberlist::api {

// A function that starts an operation and returns its timeout. The operation ends by calling
// `done`. That call may come after the caller has stopped waiting.
using StartOperation = FunctionRef<Duration(RunningNode::Done done)>;

// Starts an operation and blocks until it ends. Fails with the operation's error or with
// `timed_out`. Called from a callback, it fails with `would_deadlock`, and the error's text
// recommends `alternative`.
Result<endpoint::Finish> wait_for(RunningNode& node, std::string_view alternative, StartOperation start,
                                  net::GiveUp give_up = net::GiveUp::if_stuck);

inline Result<void> without_value(const Result<endpoint::Finish>& finish) {
    return finish ? Result<void>() : finish.error();
}

// Like wait_for(), for a join. If the caller gives up, it gets the summary of what has been joined
// so far, and a join that has not begun by then is dropped.
Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Join join, const JoinHooks& hooks = {});
Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Rejoin rejoin);

// Implements Memberlist::send_reliable(), on the calling thread if the engine has a DirectSender.
// Otherwise it is like wait_for(), and the message is dropped if the caller gives up before the
// node has begun to send it.
Result<void> send_reliable(RunningNode& node, const Node& to, BytesView payload, Duration timeout);

// Like wait_for(), for request_owner(). The filter in `arguments` may refer to the caller's stack.
// So the node can call the filter only until this function returns, and this function waits for a
// call of the filter that is in progress.
Result<endpoint::Finish> wait_for_owner(RunningNode& node, OwnerRequests::Arguments arguments);

// Like wait_for(), for send(). The message is dropped if the caller gives up before the node has
// begun to send it.
Result<void> wait_for_send(const Memberlist& node, messaging::Outgoing message, Duration timeout);

// For a node that is about to stop: calls `start`, and waits for what it begins for up to
// `patience`. Fails at once if nothing could run the node meanwhile.
Result<void> wait_before_stop(RunningNode& node, Duration patience,
                              FunctionRef<void(RunningNode::Done)> start) noexcept;

// The `alternative` text for wait_for() if its caller does not know which blocking function of
// Memberlist was called.
inline constexpr std::string_view any_start_function =
    "the start_ function of the same name, or another thread";

}  // namespace memberlist::api
