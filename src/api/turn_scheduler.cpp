#include "api/turn_scheduler.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "api/running_node.hpp"

namespace memberlist::api {

namespace {

constexpr Duration pause_after_lack_of_memory = std::chrono::milliseconds(10);

}  // namespace

// A turn and a timer stand in for each other if memory runs out, because nothing else may wake an
// idle node.
void TurnScheduler::wake() {
    if (!post_turn()) set_timer(node_.engine().now() + pause_after_lack_of_memory);
}

bool TurnScheduler::post_turn() try {
    State state = state_;
    do {
        if (state == State::posted || state == State::stopped) return true;
    } while (!state_.compare_exchange_weak(state, State::posted));
    node_.engine().post([self = shared_from_this()](std::error_code refused) {
        refused ? self->taker_.on_stopped() : self->take_turn();
    });
    return true;
} catch (const std::bad_alloc&) {
    change_state(State::posted, State::idle);
    return false;
}

// The timer is only ever moved to an earlier time. Under load, postponing the timer would cost more
// than calling the TurnTaker too early now and then.
void TurnScheduler::wake_at(TimePoint due) {
    if (due >= timer_due_.load() || state_ == State::stopped) return;
    if (due == turn_at_once || due <= node_.engine().now()) return wake();
    if (!set_timer(std::min(due, node_.engine().now() + longest_timer))) post_turn();
}

void TurnScheduler::take_turn() {
    if (!change_state(State::posted, State::running)) return;
    TimePoint next;
    try {
        next = taker_.take_turn();
    } catch (const std::bad_alloc&) {
        next = node_.engine().now() + pause_after_lack_of_memory;
        node_.messenger().context().count_drop(Errc::limit_exceeded);
    }
    change_state(State::running, State::idle);
    wake_at(next);
}

// The node is called without our lock held, because a node that has stopped ends the timer at once,
// and on_timer() takes the lock.
bool TurnScheduler::set_timer(TimePoint due) {
    std::unique_lock lock(timer_mutex_);
    if (due >= timer_due_.load()) return true;
    const OpId timer = node_.reserve();
    const OpId replaced = std::exchange(timer_, timer);
    timer_due_ = due;
    lock.unlock();
    try {
        if (replaced != OpId{}) node_.cancel(replaced);
        node_.begin(timer, endpoint::Timer{.time = due},
                    [self = shared_from_this(), timer](std::error_code error, const endpoint::Finish&) {
                        self->on_timer(timer, error);
                    });
        return true;
    } catch (const std::bad_alloc&) {
        forget_timer(timer);
        return false;
    }
}

// Called when the timer ends. A timer that has failed, other than by a shutdown or a cancel, is
// treated like one that has expired: the TurnTaker is called, and a new timer is set afterwards.
void TurnScheduler::on_timer(OpId timer, std::error_code error) {
    if (error == Errc::shutting_down) return taker_.on_stopped();
    forget_timer(timer);
    if (error != Errc::operation_canceled) wake();
}

void TurnScheduler::forget_timer(OpId timer) {
    const std::lock_guard lock(timer_mutex_);
    if (timer != timer_) return;
    timer_ = {};
    timer_due_ = no_turn;
}

}  // namespace memberlist::api
