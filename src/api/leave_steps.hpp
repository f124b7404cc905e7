// LeaveSteps: takes the node through the steps of its leave, for all calls of leave() that wait for
// it. Only the announcement is Go's Leave (memberlist.go).
//
// Calls that overlap share the leave. The shortest timeout bounds the first two steps, that of the
// oldest call bounds the announcement, and each call ends at its own timeout after that.
//
// Has no clock and no thread. For the engine's thread, except where noted.
#pragma once

#include <atomic>

#include "api/waiting_messages.hpp"
#include "endpoint/actions.hpp"
#include "messaging/messaging.hpp"

namespace memberlist::api {

class LeaveSteps {
public:
    struct Host {
        virtual ~Host() = default;
        virtual OpId reserve() = 0;
        // These two begin an operation of the endpoint, which ends with on_finish().
        virtual void hand_over(OpId id, Duration time_left) = 0;
        virtual void announce(OpId id, Duration timeout) = 0;
        virtual void cancel_in_endpoint(OpId id) = 0;
        // Ends a call of leave().
        virtual void complete(endpoint::Finish finish) = 0;
    };

    // The first three arguments outlive this object.
    LeaveSteps(Host& host, messaging::Messaging& topics, const WaitingMessages& waiting,
               const Config& config);

    // Adds a call, whose timeout counts from `called`. Begins the leave unless it is under way.
    void add_waiter(TimePoint now, OpId id, TimePoint called, Duration timeout);
    // Ends the call, and hurries if no other one waits. Returns false if `id` is no such call.
    bool cancel(TimePoint now, OpId id);
    // Announces a leave that is under way now, without finishing the first two steps.
    void hurry(TimePoint now);
    // Returns false if the operation is not the leave's. Otherwise, call advance() after the step.
    bool on_finish(const endpoint::Finish& finish) {
        if (finish.operation == operation_) outcome_ = finish.error.code;
        return finish.operation == operation_;
    }
    // Ends all calls. Call it before the messages that still wait are dropped.
    void on_stopped() { end_waiters(Errc::shutting_down); }

    void advance(TimePoint now);
    // When advance() has work. Messaging has the deadlines of the first step.
    TimePoint next_deadline(TimePoint now);

    bool is_under_way() const { return step_ != Step::idle; }
    // Whether the leave will finish a user message that arrives now.
    bool awaits_arrivals() const { return is_under_way() && !progress_.last_user_message; }
    // Whether it is too late for new messages, which the leave would not wait for. For any thread.
    bool is_past_draining() const { return step_ > Step::draining; }
    // Whether the latest call has ended with the cluster told. For any thread.
    bool was_announced() const { return was_announced_; }

private:
    enum class Step : std::uint8_t { idle, draining, handing_over, announcing, refusing, finishing };
    struct Waiter {
        OpId id;
        std::optional<TimePoint> deadline;

        TimePoint latest_end() const { return deadline.value_or(TimePoint::max()); }
        // Never zero if there is a deadline, because a timeout of zero means no limit.
        Duration time_left(TimePoint now) const {
            return deadline ? std::max(*deadline - now, Duration(1)) : no_timeout;
        }
    };
    struct Progress {
        std::size_t dropped_broadcasts = 0;
        bool has_lost_state = false;
        OpId announcer{};  // the call whose timeout the announcement has
        TimePoint end_of_refusing{};
        // The last received messages that the leave finishes, or else a flood would prolong it.
        std::optional<TimePoint> arrived_by{};
        std::optional<std::uint64_t> last_user_message{};  // see WaitingMessages::last_number()
    };

    bool has_ended(Step step, TimePoint now);
    void enter(Step step);
    OpId next_operation() { return operation_ = host_.reserve(); }
    void end_drain(TimePoint now);
    TimePoint expiry_of(const Waiter& waiter) const;
    TimePoint last_arrival() const { return progress_.arrived_by.value_or(TimePoint::max()); }
    std::size_t waiting_user_messages() const;
    bool has_backlog() const;
    void end_waiters(std::error_code cause, const std::function<bool(const Waiter&)>& is_chosen = nullptr);
    Error result_after(std::error_code cause) const;

    Host& host_;
    messaging::Messaging& topics_;
    const WaitingMessages& waiting_;
    const Duration tcp_timeout_;
    const Duration round_trip_max_;
    std::vector<Waiter> waiters_;  // oldest first
    std::atomic<Step> step_ = Step::idle;
    OpId operation_{};                        // the latest one that we have begun in the endpoint
    std::optional<std::error_code> outcome_;  // of that operation, until the next step
    Progress progress_;
    std::atomic<bool> was_announced_ = false;
};

}  // namespace memberlist::api
