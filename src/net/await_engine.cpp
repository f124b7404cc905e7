#include "net/await_engine.hpp"

#include <algorithm>
#include <atomic>

#include "base/deadline.hpp"

namespace memberlist::net {

namespace {

// How long after a timeout the caller still waits for a busy node to report the result. A node with
// its own thread gets more time, because only a callback can hold that thread up, and a call behind
// a slow callback may yet succeed.
constexpr Duration grace_on_executor = std::chrono::milliseconds(750);
constexpr Duration grace_on_own_thread = std::chrono::seconds(5);
// How often a waiting caller looks at the node. Its clock may be the application's, and may jump.
constexpr Duration look_interval = std::chrono::milliseconds(200);

// Tells for how long an engine has stood still.
class StallWatch {
public:
    StallWatch(Engine& engine, TimePoint now)
        : engine_(engine), callback_(engine.running_callback()), callback_since_(now), last_run_(now) {}

    Duration time_in_one_callback(TimePoint now) {
        const std::uint64_t before = std::exchange(callback_, engine_.running_callback());
        if (callback_ == 0 || callback_ != before) callback_since_ = now;
        return now - callback_since_;
    }
    // Posts a command that only shows that it has run, unless the last one still waits.
    Duration time_without_running(TimePoint now) {
        if (has_run_ != nullptr && !*has_run_) return now - last_run_;
        if (has_run_ != nullptr) last_run_ = now;
        has_run_ = std::make_shared<std::atomic<bool>>(false);
        engine_.post([has_run = has_run_](std::error_code) { *has_run = true; });
        return Duration::zero();
    }

private:
    Engine& engine_;
    std::uint64_t callback_;
    TimePoint callback_since_;
    std::shared_ptr<std::atomic<bool>> has_run_;
    TimePoint last_run_;
};

Error standstill_of(const Engine& engine) {
    if (engine.is_on_executor() && engine.running_callback() == 0)
        return {
            Errc::timed_out,
            "no thread has run the node's context in time; a blocking call needs another thread in run()"};
    return {Errc::timed_out,
            "the node's thread is stuck; does a callback wait for a lock that this thread holds?"};
}

}  // namespace

// A wait follows each finding, so that a process that was suspended gets time to go on.
Result<void> await_engine(Engine& engine, Duration timeout, GiveUp give_up,
                          FunctionRef<bool(Duration)> ends_within) {
    TimePoint now = engine.now();
    const std::optional<TimePoint> deadline = deadline_after(now, timeout);
    const Duration tcp_timeout = engine.stream_limits().timeout;
    const bool minds_callbacks = give_up != GiveUp::never && !deadline;
    const bool minds_executor = give_up == GiveUp::if_stuck_or_not_run && engine.is_on_executor();
    StallWatch watch(engine, now);
    for (bool was_stalled = false; !deadline || now < *deadline;) {
        if (ends_within(deadline ? std::min(*deadline - now, look_interval) : look_interval)) return {};
        now = engine.now();
        const bool is_stuck = watch.time_in_one_callback(now) >= std::max(stuck_callback_time, tcp_timeout);
        const bool is_stalled = (minds_callbacks && is_stuck) ||
                                (minds_executor && watch.time_without_running(now) >= tcp_timeout);
        if (std::exchange(was_stalled, is_stalled) && is_stalled) return standstill_of(engine);
    }
    if (ends_within(engine.is_on_executor() ? grace_on_executor : grace_on_own_thread)) return {};
    return standstill_of(engine);
}

}  // namespace memberlist::net
