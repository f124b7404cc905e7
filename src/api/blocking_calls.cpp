#include "api/blocking_calls.hpp"

#include <algorithm>
#include <future>

#include "base/deadline.hpp"
#include "net/refusals.hpp"

namespace memberlist::api {

namespace {

// How long after a timeout a busy node may still report it, with its better detail.
constexpr Duration grace_after_timeout = std::chrono::milliseconds(750);
// How often a caller reads the node's clock, which may be the application's, and jump.
constexpr Duration clock_reading_interval = std::chrono::milliseconds(200);

// The grace is a wait of its own, so that a process that was suspended still gets it.
bool ends_in_time(const std::future<endpoint::Finish>& result, const net::Engine& engine, Duration timeout) {
    const auto ends_within = [&](Duration time) {
        return result.wait_for(time) == std::future_status::ready;
    };
    TimePoint now = engine.now();
    const auto deadline = deadline_after(now, timeout);
    if (!deadline) return true;
    for (; now < *deadline; now = engine.now()) {
        if (ends_within(std::min(*deadline - now, clock_reading_interval))) return true;
    }
    return ends_within(grace_after_timeout);
}

Result<endpoint::Finish> outcome_of(std::future<endpoint::Finish>& result) try {
    endpoint::Finish finish = result.get();
    if (finish.error.code) return std::move(finish.error);
    return finish;
} catch (const std::future_error&) {
    return Error{Errc::shutting_down,
                 "the operation was destroyed before it ended, as happens with its context"};
}

// What the node and the caller of a join tell each other before it ends.
struct SharedJoin {
    Mutex mutex;  // guards the others
    bool has_caller_given_up = false;
    JoinSummary so_far;
};

template <class Operation>
Result<JoinSummary> wait_for_any_join(RunningNode& node, Operation join) {
    const auto shared = std::make_shared<SharedJoin>();
    const Duration timeout = join.timeout;
    if (node.engine().is_on_executor() && timeout != no_timeout) {
        join.on_progress = [shared](JoinSummary so_far) {
            const std::lock_guard lock(shared->mutex);
            shared->so_far = std::move(so_far);
        };
    }
    const auto check_caller = [shared]() -> Result<void> {
        const std::lock_guard lock(shared->mutex);
        if (shared->has_caller_given_up) return Errc::operation_canceled;
        return {};
    };
    auto finish = wait_for(node, Operation::starter, [&](RunningNode::Done done) {
        node.begin({}, std::move(join), std::move(done), check_caller);
        return timeout;
    });
    if (finish) return std::move(finish->join);
    // The node reports its own timeout as `join_failed`.
    if (finish.error().code != Errc::timed_out) return std::move(finish.error());
    const std::lock_guard lock(shared->mutex);
    shared->has_caller_given_up = true;
    if (shared->so_far.joined > 0) return shared->so_far;
    return Error{Errc::join_failed, finish.error().detail};
}

}  // namespace

Result<endpoint::Finish> wait_for(RunningNode& node, std::string_view alternative, StartOperation start) {
    if (auto here = node.check_process(); !here) return here.error();
    net::Engine& engine = node.engine();
    // An engine's thread would wait for itself, or for a thread that waits for it.
    if (engine.must_not_wait() || net::Refusals::are_queued())
        return Error{Errc::would_deadlock,
                     "a blocking call from a callback might never return; use " + std::string(alternative)};
    std::promise<endpoint::Finish> promise;
    auto result = promise.get_future();
    const Duration timeout =
        start([promise = std::move(promise)](std::error_code, endpoint::Finish finish) mutable {
            promise.set_value(std::move(finish));
        });
    engine.run_until([&] { return result.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
    if (engine.is_on_executor() && !ends_in_time(result, engine, timeout))
        return Error{
            Errc::timed_out,
            "no thread has run the node's context in time; a blocking call needs another thread in run()"};
    return outcome_of(result);
}

Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Join join) {
    return wait_for_any_join(node, std::move(join));
}

Result<JoinSummary> wait_for_join(RunningNode& node, endpoint::Rejoin rejoin) {
    return wait_for_any_join(node, std::move(rejoin));
}

}  // namespace memberlist::api
