// call_back(): how a node calls the application's handlers, delegates, sinks and completions.
//
// Programs that use Asio often catch exceptions around run() and go on. If an exception unwound a
// node's step, the node would lose the rest of that step, such as its next wait for packets. So on
// the application's executor, the exception is caught here, and a task of its own throws it again.
// Elsewhere nothing is caught: a core dump then shows the thrower, and a failed assertion ends its
// test.
//
// A std::bad_alloc always passes, because the node has its own way to go on (net/step_loop.hpp).
#pragma once

#include <cstdint>
#include <utility>

#include "base/function_ref.hpp"
#include "memberlist/export.hpp"

namespace memberlist {

class Executor;

// While this object exists, an exception from a callback on this thread is caught, and thrown again
// later out of the run() of `executor`.
class DeferredExceptions {
public:
    // `executor` is null for a node with a thread of its own.
    explicit DeferredExceptions(const Executor* executor);
    ~DeferredExceptions();
    DeferredExceptions(const DeferredExceptions&) = delete;
    DeferredExceptions& operator=(const DeferredExceptions&) = delete;

private:
    const Executor* const outer_;
};

// The kinds of callbacks that the warning about slow callbacks can name (base/callback_timer.hpp).
enum class CallbackKind : std::uint8_t {
    on_event,
    on_message,
    on_request,
    on_restart,
    on_reply,
    save_keys,
    table_watcher,
    completion,
    delegate,
    ping_delegate,
    admission_policy,
    predicate,  // such as Config::relay, or the filter of request_owner()
    log_sink,
    metrics_sink,  // must stay last: CallbackTimer counts the kinds with it
};

// Calls and times `callback`. Returns false if it has thrown. Both functions are exported only
// because Serf is a library of its own.
MEMBERLIST_API bool call_back(CallbackKind kind, FunctionRef<void()> callback);
// Calls and times a completion handler. Returns false if it has thrown.
MEMBERLIST_API bool call_back(FunctionRef<void()> completion);

// Returns the answer of `callback`, or `fallback` if it has thrown.
template <class Answer, class Callback>
Answer call_back_or(CallbackKind kind, Answer fallback, const Callback& callback) {
    call_back(kind, [&] { fallback = callback(); });
    return fallback;
}

}  // namespace memberlist
