// call_back(): how a node calls the application's handlers, delegates, sinks and completions.
//
// An exception must not unwind a node's step, or the node would lose the rest of that step, such as
// its next wait for packets. So it is caught here:
// - On the application's executor, a task of its own throws it again. Programs that use Asio often
//   catch exceptions around run() and go on.
// - On the node's own thread, it is logged. Otherwise one message that a handler cannot parse would
//   end the process of every member.
//
// Elsewhere, as in a testing::Network, it reaches the caller, so that a failed assertion ends its
// test.
//
// A std::bad_alloc always passes, because the node has its own way to go on (net/step_loop.hpp).
#pragma once

#include <cstdint>
#include <string_view>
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

// The kinds of callbacks that the log can name.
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

// The name under which the application knows such a callback.
std::string_view callback_name(CallbackKind kind);

// While this object exists, an exception from a callback on this thread is caught, and its text is
// passed to `log`. DeferredExceptions with an executor take precedence.
class LoggedExceptions {
public:
    using Log = FunctionRef<void(CallbackKind kind, std::string_view what)>;

    // What `log` refers to outlives this object.
    explicit LoggedExceptions(Log log);
    ~LoggedExceptions();
    LoggedExceptions(const LoggedExceptions&) = delete;
    LoggedExceptions& operator=(const LoggedExceptions&) = delete;

private:
    const Log log_;
    const Log* const outer_;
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
