#include "base/callback_timer.hpp"

#include <algorithm>
#include <utility>

namespace memberlist {

namespace {

// The lowest threshold for the warning about slow callbacks. Without it, a short probe_timeout
// would make each stall of a busy host look like a slow callback.
constexpr Duration slow_callbacks_min = std::chrono::milliseconds(500);

thread_local CallbackTimer* current_timer = nullptr;

struct CurrentTimer {
    explicit CurrentTimer(CallbackTimer* timer) : outer(std::exchange(current_timer, timer)) {}
    ~CurrentTimer() { current_timer = outer; }
    CurrentTimer(const CurrentTimer&) = delete;
    CurrentTimer& operator=(const CurrentTimer&) = delete;

    CallbackTimer* const outer;
};

}  // namespace

CallbackTimer::CallbackTimer(Duration probe_timeout, std::function<TimePoint()> now)
    : spent_max_(std::max(probe_timeout, slow_callbacks_min)), now_(std::move(now)) {}

bool CallbackTimer::measure(FunctionRef<void()> work) {
    const CurrentTimer current(this);
    const bool is_own_stretch = current.outer != this;
    if (is_own_stretch && spent() > Duration::zero()) in_stretch_ = {};
    work();
    return is_own_stretch;
}

void CallbackTimer::warn_if_slow(const Logger& log) {
    if (spent() <= spent_max_ && !cause_of_delay_) return;
    const Times times = std::exchange(cause_of_delay_, std::nullopt).value_or(in_stretch_);
    if (!warnings_.take(last_switch_)) return;
    const auto slowest = std::ranges::max_element(times.by_kind) - times.by_kind.begin();
    log.warn(
        "callbacks have held up this node for {milliseconds} ms, mostly {callback}; it answers no pings "
        "meanwhile and may be declared dead, so do slow work on a thread of your own",
        {{"milliseconds", static_cast<std::uint64_t>(times.total / std::chrono::milliseconds(1))},
         {"callback", callback_name(static_cast<CallbackKind>(slowest))}});
}

void CallbackTimer::on_deadline(TimePoint now, TimePoint due) {
    // The node can be late although no single step was slow: many short steps, such as one for each
    // stream of a burst, can run before the node gets to its timer and its socket again. So check
    // the sum of their callback times, too.
    const bool is_held_up = due < now - spent_max_ && since_deadline_.total > spent_max_;
    if (is_held_up) cause_of_delay_ = since_deadline_;
    since_deadline_ = {};
    // A MetricsSink gets several calls for each packet, which mostly cost less than reading the
    // clock. So calls of the sink are timed only while the node is late.
    times_metrics_ = due < now - spent_max_ / 20;
}

std::optional<CallbackKind> CallbackTimer::switch_to(std::optional<CallbackKind> kind) {
    const TimePoint before = std::exchange(last_switch_, now_());
    if (running_) {
        for (Times* const times : {&in_stretch_, &since_deadline_}) {
            times->by_kind[static_cast<std::size_t>(*running_)] += last_switch_ - before;
            times->total += last_switch_ - before;
        }
    }
    return std::exchange(running_, kind);
}

CallbackTimer::Call::Call(CallbackKind kind) : timer_(current_timer) {
    if (timer_ != nullptr && timer_->running_callback() == 0) {
        outermost_ = timer_;
        timer_->running_callback_.store(++timer_->callbacks_, std::memory_order_relaxed);
    }
    if (timer_ != nullptr && kind == CallbackKind::metrics_sink && !timer_->times_metrics_) timer_ = nullptr;
    if (timer_ != nullptr) outer_ = timer_->switch_to(kind);
}

CallbackTimer::Call::~Call() {
    if (timer_ != nullptr) timer_->switch_to(outer_);
    if (outermost_ != nullptr) outermost_->running_callback_.store(0, std::memory_order_relaxed);
}

}  // namespace memberlist
