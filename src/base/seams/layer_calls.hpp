// The calls with which Serf and Consul's client build their own operations on a node, so that these
// have the ids, cancellations and ends of Memberlist's. base/seams/upper_layer.hpp has the
// protocol's side.
//
// Not a public interface. The functions are exported only because Serf is a library of its own.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "memberlist/completion.hpp"
#include "memberlist/export.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

class Memberlist;

// Makes a handler for a Completion that passes the whole Error to `handler`, not only its code.
template <class Handler>
auto taking_detail(Handler handler) {
    struct Taker : detail::TakesDetail, Handler {};
    return Taker{{}, std::move(handler)};
}

// Opens an operation that the layer carries out, and returns its id. `id` and `done` are as in
// Memberlist's start_ functions. `start` runs on the node's thread. Unless it fails, the operation
// lasts until finish_operation(), its timeout, a cancellation or the node's end.
MEMBERLIST_API OpId open_operation(const Memberlist& node, OpId id, Duration timeout,
                                   std::function<Result<void>(OpId)> start, Completion<> done);
// Like open_operation(), for an operation that fails with `error` before it does anything.
inline OpId refuse_operation(const Memberlist& node, OpId id, const Error& error, Completion<> done) {
    return open_operation(
        node, id, no_timeout, [error](OpId) { return Result<void>(error); }, std::move(done));
}
// Ends an operation of open_operation(), unless it is over. For the node's thread.
MEMBERLIST_API void finish_operation(const Memberlist& node, OpId id, Error outcome);

// What a layer does around a join, on the node's thread. `after` is called if `before` has
// succeeded.
struct JoinHooks {
    std::function<Result<void>()> before;
    std::function<void(const JoinSummary&)> after;
};

// Memberlist's join(), start_join() and start_leave(), which refuse the application once a layer is
// attached.
MEMBERLIST_API Result<JoinSummary> join_for_layer(const Memberlist& node, std::vector<std::string> seeds,
                                                  Duration timeout, const JoinHooks& hooks);
MEMBERLIST_API OpId start_join_for_layer(const Memberlist& node, std::vector<std::string> seeds,
                                         Duration timeout, JoinHooks hooks, Completion<JoinSummary> done,
                                         OpId id = {});
MEMBERLIST_API void start_leave_for_layer(const Memberlist& node, Duration timeout, Completion<> done);

// Whether the cluster has been told of the node's latest leave, even if that leave has failed
// because it has given something up.
MEMBERLIST_API bool is_leave_announced(const Memberlist& node);

// Runs `report`, which gives the application an event of `bytes`. It runs now, or waits as a user
// message does for a slow handler (api/waiting_messages.hpp). For the node's thread.
MEMBERLIST_API void report_in_turn(const Memberlist& node, std::size_t bytes, std::function<void()> report);

// Writes a warning to the node's own log, unless the node has stopped. Does not block.
MEMBERLIST_API void warn_in_log_of(const Memberlist& node, std::string text);

// Whether a node could stand still while the calling thread waits: it is in a callback of any node,
// or runs the context that `node` got from create_on().
MEMBERLIST_API bool could_hold_up(const Memberlist& node);

}  // namespace memberlist
