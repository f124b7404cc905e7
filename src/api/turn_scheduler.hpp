// TurnScheduler: wakes messaging, a table or Serf when it has work, now or at a deadline.
//
// A turn is a command of its own on the engine's thread, so packets are handled between turns. Each
// scheduler has at most one turn posted and one timer set. A turn that runs out of memory is
// repeated. Go has goroutines instead. Thread-safe.
#pragma once

#include <atomic>

#include "base/fork.hpp"
#include "base/seams/upper_layer.hpp"
#include "net/engine.hpp"

namespace memberlist::api {

class RunningNode;

class TurnScheduler final : public Turns, public std::enable_shared_from_this<TurnScheduler> {
public:
    // `node` must outlive every call of this object.
    TurnScheduler(RunningNode& node, TurnTaker taker) : node_(node), taker_(std::move(taker)) {}

    void wake();
    void wake_at(TimePoint due) override;
    // After this call, no further call of TurnTaker::take_turn begins.
    void stop() { state_ = State::stopped; }
    // Whether TurnTaker::take_turn is running now, and nobody has asked for another call of it yet.
    bool is_running() const { return state_ == State::running; }

private:
    enum class State : std::uint8_t { idle, posted, running, stopped };

    bool change_state(State from, State to) { return state_.compare_exchange_strong(from, to); }
    void take_turn();
    // These two return false if memory has run out.
    bool post_turn();
    bool set_timer(TimePoint due);
    void on_timer(OpId timer, std::error_code error);
    void forget_timer(OpId timer);

    RunningNode& node_;
    const TurnTaker taker_;
    std::atomic<State> state_ = State::idle;
    Mutex timer_mutex_;  // guards changes of the members below
    OpId timer_{};
    std::atomic<TimePoint> timer_due_ = no_turn;
};

// Slice: the budget of time for which one turn may call the application. It is short, because the
// node answers no pings meanwhile.
class Slice {
public:
    explicit Slice(TimePoint now = {}) : now_(now), end_(now + std::chrono::milliseconds(1)) {}

    bool has_room() const { return calls_ < calls_max && !is_out_of_time(); }
    bool is_out_of_time() const { return now_ >= end_; }
    bool has_calls() const { return calls_ > 0; }
    // Notes that a call of the application has returned at `now`.
    void note_call(TimePoint now) {
        ++calls_;
        now_ = now;
    }
    TimePoint now() const { return now_; }

private:
    // A Slice is also used up after this many calls of the application, so that it ends even if the
    // clock stands still.
    static constexpr int calls_max = 256;

    TimePoint now_;
    TimePoint end_;
    int calls_ = 0;
};

}  // namespace memberlist::api
