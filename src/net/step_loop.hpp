// StepLoop: runs the endpoint, its carrier and its timer on one strand.
//
// Each input is one step: call the endpoint, perform its actions in order, arm the timer for its
// next deadline, then report what it announced. Steps never nest: work triggered by a report is
// posted.
//
// If memory runs out in a step, the rest of its input is dropped and counted, and the node goes on.
// What had been applied remains and takes effect; a stream whose bytes were lost is closed.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/callback_timer.hpp"
#include "memberlist/capabilities.hpp"
#include "net/carrier.hpp"
#include "net/engine.hpp"
#include "net/mailbox.hpp"
#include "net/memory_shortage.hpp"
#include "net/refusals.hpp"
#include "net/resolver.hpp"
#include "net/steady_now.hpp"
#include "security/system_entropy.hpp"

namespace memberlist::net {

// A node's time, from the system's steady clock or from the application's Clock.
//
// Guarantees what the layers below rely on: time never goes back and is at most `end`, so durations
// can be added to it. Thread-safe.
class NodeClock {
public:
    // Later times are reported as `end`.
    static constexpr TimePoint end{Duration(Duration::rep{1} << 62)};

    // `given` is the application's clock. If it is null, the system's steady clock is used.
    explicit NodeClock(std::shared_ptr<Clock> given) : given_(std::move(given)) {}

    TimePoint now() const {
        if (given_ == nullptr) return steady_now();
        const Duration::rep shown = std::min(given_->now(), end).time_since_epoch().count();
        Duration::rep latest = latest_.load(std::memory_order_relaxed);
        while (latest < shown && !latest_.compare_exchange_weak(latest, shown, std::memory_order_relaxed)) {
        }
        return TimePoint(Duration(std::max(latest, shown)));
    }

    Clock* given() const { return given_.get(); }

private:
    const std::shared_ptr<Clock> given_;
    mutable std::atomic<Duration::rep> latest_{0};  // the latest time reported
};

class StepLoop final : public std::enable_shared_from_this<StepLoop>, public Carrier::Observer {
public:
    // What the loop runs on. `mailbox` posts to `strand`, and `carrier` reports on it.
    struct Machine {
        Strand strand;
        std::shared_ptr<Mailbox> mailbox;
        std::shared_ptr<const NodeClock> clock;
        std::unique_ptr<Carrier> carrier;
    };

    // All functions except the constructor are called on the strand. `listener` must stay valid
    // until stop().
    StepLoop(Machine machine, EngineConfig config, EngineListener& listener);
    ~StepLoop() override;

    // Performs the first step. May be called on any thread, because nothing runs on the strand yet.
    // The caller then calls open() on the strand, and deliver() to report this step.
    void start();
    // Lets the carrier begin to report packets and streams, and starts the timer.
    void open();
    void deliver();

    void step(Engine::Input input);
    // Runs `work`, which may call the application, and warns if its callbacks were slow. Within
    // step() or another such call, `work` is timed as a part of the outer call.
    void run_callbacks(FunctionRef<void()> work);
    Duration time_in_callbacks() const { return callback_timer_.spent(); }
    // For any thread.
    std::uint64_t running_callback() const { return callback_timer_.running_callback(); }
    bool has_unread_packets() const { return carrier_->has_unread_packets(); }

    // Stops, in this order: accepting streams, all operations, the timer, the carrier; then
    // delivers the last reports. Idempotent.
    void stop();
    // Stops without calling the endpoint or the listener, because the application's context is
    // being destroyed (see EngineListener::on_abandoned()).
    void abandon();
    // Destroys the carrier and the timers of a loop that has stopped. Must not be called from
    // inside a call that this loop makes to its listener.
    void release_machine();
    const Executor* given_executor() const override { return executor_ ? &*executor_ : nullptr; }
    bool is_stopped() const { return is_stopped_; }
    Refusals& refusals() { return refusals_; }

private:
    void on_datagrams(std::span<const InboundDatagram> datagrams) override;
    std::optional<StreamId> on_accepted(const SocketAddress& from,
                                        FunctionRef<void(StreamId)> adopt) override;
    void on_connected(StreamId id) override;
    void on_data(StreamId id, BytesView data) override;
    void reuse(Bytes& sent) override { endpoint_.buffers().give_back(sent); }
    void on_end(StreamId id) override;
    void on_closed(StreamId id, std::error_code error) override;
    void on_refused(const SocketAddress& to) override;
    void on_dropped(const SocketAddress& peer, const Error& why) override;
    endpoint::Admission admission(const IpAddress& from) override;
    bool may_read(StreamId id) override;
    void resume_soon();
    void on_resume_timer(std::error_code error);
    void on_timer(std::error_code error);
    void on_alarm(TimePoint due);
    void step_on_deadline();

    void run_step(Engine::Input input);
    void step_on(StreamId id, Engine::Input input);
    void perform_actions();
    void perform(endpoint::Action& action);
    void follow_up();
    void resolve(endpoint::ResolveSeed& asked);
    void arm_timer();
    void arm_with(Clock& clock, TimePoint due);
    void watch_clock(TimePoint due);
    bool has_timer_for(TimePoint due) const { return timer_due_ && *timer_due_ <= due; }
    void start_timer(std::chrono::steady_clock::time_point end, TimePoint due);

    void recover(TimePoint now);
    void note_failed(endpoint::Action action);
    void report_failed(endpoint::Action& action);

    EngineListener& listener_;
    std::optional<Executor> executor_;
    Telemetry telemetry_;
    CallbackTimer callback_timer_;
    std::shared_ptr<Entropy> entropy_;
    endpoint::Endpoint endpoint_;
    // The actions of the current step, kept until its reports are delivered. Reused for each step.
    endpoint::Actions actions_;

    std::shared_ptr<Mailbox> mailbox_;
    std::shared_ptr<const NodeClock> clock_;
    std::unique_ptr<Carrier> carrier_;
    std::unique_ptr<Timer> timer_;
    std::optional<TimePoint> timer_due_;  // deadline the timer is armed for
    std::set<TimePoint> alarms_;          // pending alarms of the application's clock
    // Polls whether streams that had to wait unread can go on. Runs only while there are such
    // streams.
    std::unique_ptr<Timer> resume_timer_;
    Resolver resolver_;

    std::vector<OutboundDatagram> outbound_;  // the current step's datagrams; reused
    std::vector<SocketAddress> refused_;      // failed sends, not yet reported to the endpoint

    MemoryShortage shortage_;
    // Actions that failed for lack of memory, and are not yet reported to the endpoint.
    std::vector<endpoint::Action> failed_;
    // The endpoint has not yet recovered from a lack of memory.
    bool is_unfinished_ = false;
    bool is_resuming_ = false;  // `resume_timer_` runs
    bool is_open_ = false;
    bool is_stopped_ = false;
    Refusals refusals_;
};

}  // namespace memberlist::net
