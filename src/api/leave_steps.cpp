#include "api/leave_steps.hpp"

#include <new>

#include "base/deadline.hpp"
#include "base/plain_text.hpp"

namespace memberlist::api {

constexpr Duration around_the_world = std::chrono::milliseconds(500);

LeaveSteps::LeaveSteps(Host& host, messaging::Messaging& topics, const WaitingMessages& waiting,
                       const Config& config)
    : host_(host),
      topics_(topics),
      waiting_(waiting),
      tcp_timeout_(config.tcp_timeout),
      round_trip_max_(std::min(config.probe_timeout, around_the_world)) {}

void LeaveSteps::add_waiter(TimePoint now, OpId id, TimePoint called, Duration timeout) {
    const auto deadline = deadline_after(called, timeout);
    const Waiter added = waiters_.emplace_back(Waiter{id, deadline});
    if (step_ == Step::idle) enter(Step::draining);
    const TimePoint end_of_patience = called + (deadline ? timeout / 2 : tcp_timeout_);
    if (step_ == Step::draining)
        topics_.begin_drain(now, end_of_patience, deadline ? end_of_patience : TimePoint::max());
    // Both hand-overs end with the shorter one.
    if (step_ == Step::handing_over && !outcome_) host_.hand_over(next_operation(), added.time_left(now));
    advance(now);
}

void LeaveSteps::advance(TimePoint now) {
    // 1. Our open requests, posts and broadcasts are done, or their time is over.
    if (has_ended(Step::draining, now)) {
        end_drain(now);
        host_.hand_over(next_operation(), std::ranges::min(waiters_, {}, &Waiter::latest_end).time_left(now));
    }
    // 2. Members have merged the delegate's state.
    if (has_ended(Step::handing_over, now)) {
        progress_.has_lost_state = outcome_ && *outcome_;
        progress_.announcer = waiters_.front().id;
        enter(Step::announcing);
        host_.announce(next_operation(), waiters_.front().time_left(now));
    }
    // 3. The cluster has been told. As in Go, the timeout of one call does not fail the others.
    if (has_ended(Step::announcing, now)) {
        const std::error_code error = outcome_.value_or(std::error_code());
        const auto is_concerned = [&](const Waiter& waiter) {
            return error != Errc::timed_out || waiter.id == progress_.announcer;
        };
        if (error) end_waiters(error, is_concerned);
        enter(Step::refusing);
        // If the process ended now, callers could not tell whether their last requests were
        // handled. And a node that is behind with streams has to read those that the system holds.
        const bool is_behind = waiting_.has_any_from_streams();
        progress_.end_of_refusing = is_behind || topics_.may_get_requests() ? now + round_trip_max_ : now;
        progress_.arrived_by = now;
        if (!is_behind) progress_.last_user_message = waiting_.last_number();
    }
    // 4. The requests that were on their way have been refused.
    if (has_ended(Step::refusing, now)) {
        if (!progress_.last_user_message) progress_.last_user_message = waiting_.last_number();
        enter(Step::finishing);
    }
    // 5. The backlog is done. It comes last, so that it does not delay the news of the leave.
    if (has_ended(Step::finishing, now)) end_waiters({});

    if (step_ == Step::idle) return;
    end_waiters(Errc::timed_out, [now, this](const Waiter& waiter) { return expiry_of(waiter) <= now; });
    if (!waiters_.empty()) return;
    if (step_ == Step::announcing && !outcome_) host_.cancel_in_endpoint(operation_);
    enter(Step::idle);
    progress_ = {};
    topics_.forget_lost_posts();
}

TimePoint LeaveSteps::next_deadline(TimePoint now) {
    if (step_ == Step::idle) return TimePoint::max();
    if (has_ended(step_, now)) return TimePoint::min();
    TimePoint next = step_ == Step::refusing ? progress_.end_of_refusing : TimePoint::max();
    for (const Waiter& waiter : waiters_) next = std::min(next, expiry_of(waiter));
    return next;
}

bool LeaveSteps::cancel(TimePoint now, OpId id) {
    if (std::ranges::find(waiters_, id, &Waiter::id) == waiters_.end()) return false;
    if (waiters_.size() == 1) hurry(now);
    end_waiters(Errc::operation_canceled, [id](const Waiter& waiter) { return waiter.id == id; });
    advance(now);
    return true;
}

void LeaveSteps::hurry(TimePoint now) {
    if (step_ == Step::handing_over && !outcome_) host_.cancel_in_endpoint(operation_);
    if (step_ == Step::draining) {
        end_drain(now);
        outcome_.emplace();
    }
    advance(now);
}

bool LeaveSteps::has_ended(Step step, TimePoint now) {
    if (step_ != step || waiters_.empty()) return false;
    if (step == Step::draining) return topics_.is_drained(now);
    if (step == Step::refusing) return now >= progress_.end_of_refusing;
    return step == Step::finishing ? !has_backlog() : outcome_.has_value();
}

void LeaveSteps::enter(Step step) {
    step_ = step;
    outcome_.reset();
}

void LeaveSteps::end_drain(TimePoint now) try {
    enter(Step::handing_over);
    progress_.dropped_broadcasts = topics_.end_drain(now);
} catch (const std::bad_alloc&) {  // The messages that are left count when the leave ends.
}

// The first two steps end in time by themselves, and the node must leave however late it is.
TimePoint LeaveSteps::expiry_of(const Waiter& waiter) const {
    const bool is_announcer = step_ == Step::announcing && waiter.id == progress_.announcer;
    return step_ < Step::announcing || is_announcer ? TimePoint::max() : waiter.latest_end();
}

std::size_t LeaveSteps::waiting_user_messages() const {
    return waiting_.count_up_to(progress_.last_user_message.value_or(waiting_.last_number()));
}

bool LeaveSteps::has_backlog() const {
    return waiting_user_messages() > 0 || topics_.deliveries().has_any_until(last_arrival()) ||
           topics_.has_open_posts(messaging::every_message) || topics_.has_broadcasts_to_send();
}

// Ends the chosen calls, or all. `cause` says why they cannot wait any longer.
void LeaveSteps::end_waiters(std::error_code cause, const std::function<bool(const Waiter&)>& is_chosen) {
    for (auto next = waiters_.begin(); next != waiters_.end();) {
        const Waiter waiter = *next++;
        if (is_chosen && !is_chosen(waiter)) continue;
        next = waiters_.erase(std::prev(next));
        was_announced_ = step_ > Step::announcing || (step_ == Step::announcing && outcome_ && !*outcome_);
        host_.complete({.operation = waiter.id, .error = result_after(cause)});
    }
}

Error LeaveSteps::result_after(std::error_code cause) const try {
    const bool is_aborted = cause && cause != Errc::timed_out;
    if (is_aborted && (!was_announced_ || has_backlog())) return cause;
    std::vector<std::string> given_up;
    const auto add = [&](std::size_t count, std::string_view noun) {
        if (count > 0) given_up.push_back(counted(count, noun));
    };
    add(waiting_user_messages() + topics_.deliveries().messages_until(last_arrival()), "received message");
    add(topics_.lost_posts(), "post");
    add(progress_.dropped_broadcasts + topics_.unsent_broadcasts(), "broadcast");
    if (progress_.has_lost_state)
        given_up.emplace_back("the delegate's state, which no member has confirmed");
    if (given_up.empty()) return was_announced_ ? Errc::ok : cause;
    const char* const state =
        was_announced_ ? "the node has left, but" : "the leave is not gossiped yet, and the node";
    return {Errc::timed_out, state + (" has given up " + joined(given_up, ", "))};
} catch (const std::bad_alloc&) {
    return Errc::timed_out;  // only a leave that has given something up needs memory here
}

}  // namespace memberlist::api
