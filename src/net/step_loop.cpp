#include "net/step_loop.hpp"

#include <algorithm>

#include "base/call_back.hpp"
#include "base/overloaded.hpp"
#include "base/seams/transport_end.hpp"
#include "net/engine_thread.hpp"

namespace memberlist::net {

using endpoint::Actions;
using endpoint::Endpoint;

namespace {

// Bounds of the interval at which the application's clock is polled; it may jump or stand still.
constexpr std::chrono::milliseconds clock_look_min{1};
constexpr std::chrono::milliseconds clock_look_max{1000};

// How many actions that failed for lack of memory are remembered. The stream of any further one is
// closed only at its deadline.
constexpr std::size_t failed_max = 64;
constexpr int recoveries_per_step = 100;

// Shorter callbacks are not worth a pass over all streams (Endpoint::on_held_up()).
constexpr std::chrono::milliseconds hold_up_min{1};

std::chrono::steady_clock::time_point to_steady(TimePoint time) {
    return std::chrono::steady_clock::time_point(time.time_since_epoch());
}

}  // namespace

StepLoop::StepLoop(Machine machine, EngineConfig config, EngineListener& listener)
    : listener_(listener),
      executor_(config.executor),
      telemetry_(config.log, config.metrics),
      callback_timer_(config.endpoint.swim.probe_timeout, [this] { return clock_->now(); }),
      entropy_(config.entropy ? config.entropy : std::make_shared<security::SystemEntropy>()),
      endpoint_(std::move(config.endpoint), Rng(config.random_seed), *entropy_, config.questions, telemetry_),
      mailbox_(std::move(machine.mailbox)),
      clock_(std::move(machine.clock)),
      carrier_(std::move(machine.carrier)),
      timer_(machine.strand.make_timer()),
      resume_timer_(machine.strand.make_timer()),
      resolver_(config.lookup ? std::move(config.lookup) : look_up) {
    carrier_->attach(*this);
    failed_.reserve(failed_max);
    actions_.make_room();
}

// Resolver threads and the application's clock hold the mailbox and may outlive the strand.
StepLoop::~StepLoop() { mailbox_->close(); }

void StepLoop::start() {
    run_step([](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.start(now, out); });
}

void StepLoop::open() {
    if (is_stopped_) return;
    is_open_ = true;
    arm_timer();
    carrier_->start();
}

void StepLoop::stop() {
    if (std::exchange(is_stopped_, true)) return;
    const EngineThread::Work at_work;
    mailbox_->close();
    carrier_->stop_accepting();
    const auto end = [](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.shutdown(now, out); };
    const std::uint64_t failures = shortage_.count();
    run_step(end);
    if (shortage_.count() > failures) {
        // Memory ran out during the shutdown, so shut down again to end the operations that are
        // left.
        deliver();
        run_step(end);
    }
    timer_->cancel();
    resume_timer_->cancel();
    carrier_->close();
    deliver();
    listener_.on_stopped();
}

void StepLoop::abandon() {
    if (!std::exchange(is_stopped_, true)) {
        mailbox_->close();
        carrier_->stop_accepting();
        carrier_->close();
    }
    listener_.on_abandoned();
}

void StepLoop::release_machine() {
    carrier_.reset();
    timer_.reset();
    resume_timer_.reset();
    executor_.reset();
}

// --- steps ---------------------------------------------------------------------------------------

void StepLoop::step(Engine::Input input) {
    run_callbacks([&] {
        run_step(input);
        deliver();
        follow_up();
    });
}

// Warns of slow callbacks only while the node runs: after stop(), it must not call the log sink.
void StepLoop::run_callbacks(FunctionRef<void()> work) {
    const DeferredExceptions deferred(given_executor());
    const EngineThread::Work at_work;
    if (!callback_timer_.measure(work) || is_stopped_) return;
    shortage_.attempt([&] {
        if (callback_timer_.spent() >= hold_up_min) endpoint_.on_held_up(callback_timer_.spent());
        callback_timer_.warn_if_slow(telemetry_.log);
    });
}

// Reporting a failed send may make the endpoint try other members, whose sends may fail in turn.
// The loop ends because every probe gives up eventually, and every stream is closed once.
void StepLoop::follow_up() {
    while (!refused_.empty() || !failed_.empty()) {
        if (!failed_.empty()) {
            endpoint::Action action = std::move(failed_.back());
            failed_.pop_back();
            report_failed(action);
        } else {
            const SocketAddress to = refused_.back();
            refused_.pop_back();
            run_step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
                endpoint.on_send_failed(now, to, out);
            });
        }
        deliver();
    }
}

void StepLoop::run_step(Engine::Input input) {
    const EngineThread::Work at_work;
    const TimePoint start = clock_->now();
    const std::uint64_t ticks_before = endpoint_.state().counters.gossip_ticks;
    if (is_unfinished_) recover(start);
    if (!shortage_.attempt([&] { input(endpoint_, start, actions_); })) recover(start);
    perform_actions();
    // Go measures how long its gossip tick takes to choose, pack, encrypt and send. The core has no
    // clock and the sending is ours, so we measure the whole step, including anything else due at
    // that moment.
    const bool has_gossiped = endpoint_.state().counters.gossip_ticks != ticks_before;
    if (has_gossiped && telemetry_.metrics.is_enabled())
        shortage_.attempt([&] { telemetry_.metrics.sample("memberlist.gossip", clock_->now() - start); });
    if (!shortage_.attempt([&] { arm_timer(); })) {
        shortage_.free_reserve();
        shortage_.attempt([&] { arm_timer(); });
    }
    shortage_.end_step(start, telemetry_.log, telemetry_.metrics);
    const std::uint64_t over_limit = carrier_->over_limit() + shortage_.count();
    shortage_.attempt([&] { listener_.on_step(endpoint_.state(), over_limit); });
}

// Datagrams are sent together at the end; their order relative to stream bytes does not matter.
void StepLoop::perform_actions() {
    outbound_.clear();
    for (endpoint::Action& action : actions_.list()) {
        if (!shortage_.attempt([&] { perform(action); })) note_failed(std::move(action));
    }
    shortage_.attempt([&] { carrier_->send(outbound_, refused_, endpoint_.counters()); });
}

// Performs one I/O action. Skips the reports to the listener, which deliver() makes later.
void StepLoop::perform(endpoint::Action& action) {
    std::visit(Overloaded{
                   [&](endpoint::SendDatagram& datagram) {
                       outbound_.push_back({datagram.to, actions_.payload(datagram)});
                   },
                   [&](endpoint::Connect& connect) { carrier_->dial(connect.id, connect.to); },
                   [&](endpoint::WriteStream& write) { carrier_->write(write.id, std::move(write.data)); },
                   [&](endpoint::FinishStream& end) { carrier_->finish(end.id, end.wanted_for); },
                   [&](endpoint::AbortStream& end) { carrier_->abort(end.id); },
                   [&](endpoint::ResolveSeed& asked) { resolve(asked); },
                   [&](endpoint::ForgetSeeds& forgotten) { resolver_.forget(forgotten.join); },
                   [](endpoint::Announce&) {},
                   [](endpoint::Finish&) {},
                   [](endpoint::KeptReport&) {},
               },
               action);
}

void StepLoop::deliver() {
    const EngineThread::Work at_work;
    for (endpoint::Action& action : actions_.list()) {
        shortage_.attempt([&] {
            if (auto* announce = std::get_if<endpoint::Announce>(&action))
                listener_.on_event(*announce, endpoint_.state().members);
            if (auto* finish = std::get_if<endpoint::Finish>(&action))
                listener_.on_finish(std::move(*finish));
            if (auto* report = std::get_if<endpoint::KeptReport>(&action)) listener_.on_kept(*report);
        });
    }
    actions_.clear();
}

// --- lack of memory ------------------------------------------------------------------------------

// Lets the endpoint finish the work that a std::bad_alloc has interrupted. Memory may run out
// again, but each round completes a part of that work.
void StepLoop::recover(TimePoint now) {
    shortage_.free_reserve();
    for (int i = 0; i < recoveries_per_step; ++i) {
        is_unfinished_ = !shortage_.attempt([&] { endpoint_.recover(now, actions_); });
        if (!is_unfinished_) return;
        perform_actions();
        deliver();
    }
}

void StepLoop::note_failed(endpoint::Action action) {
    if (failed_.size() < failed_max) failed_.push_back(std::move(action));
}

void StepLoop::report_failed(endpoint::Action& action) {
    const auto close = [&](StreamId id) {
        run_step([&](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.give_up(now, id, out); });
    };
    std::visit(Overloaded{
                   [&](endpoint::Connect& connect) { close(connect.id); },
                   [&](endpoint::WriteStream& write) { close(write.id); },
                   [&](endpoint::FinishStream& end) { close(end.id); },
                   [&](endpoint::ResolveSeed& asked) {
                       run_step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
                           endpoint.on_seed_resolved(now, asked, Errc::limit_exceeded, out);
                       });
                   },
                   [](auto&) {},
               },
               action);
}

// --- the timer -----------------------------------------------------------------------------------

// Also moves the timer to a later time, because that costs far less than waking up for a deadline
// that no longer exists.
void StepLoop::arm_timer() {
    const auto due = endpoint_.next_deadline();
    if (!is_open_ || !due || timer_due_ == due) return;
    if (Clock* given = clock_->given(); given != nullptr) {
        if (!has_timer_for(*due)) arm_with(*given, *due);
        return;
    }
    start_timer(to_steady(*due), *due);
}

// Asks the application's Clock for an alarm at `due`. An alarm cannot be postponed or canceled. We
// request one only for a deadline earlier than all pending alarms, so few are pending at any time;
// an alarm that rings requests the next. Deadlines beyond NodeClock::end get none, because the
// clock stops there and would ring at once, again and again.
void StepLoop::arm_with(Clock& clock, TimePoint due) {
    if (due > NodeClock::end || (!alarms_.empty() && *alarms_.begin() <= due)) return;
    // The clock may call this on any thread, inside ring_at(), or after we are gone.
    const auto ring = [weak = weak_from_this(), mailbox = mailbox_, due] {
        auto task = [weak, due](std::error_code) {
            const auto self = weak.lock();
            if (self != nullptr && !self->is_stopped_) self->on_alarm(due);
        };
        mailbox->post({.command = std::move(task)});
    };
    if (!clock.ring_at(due, ring)) return watch_clock(due);
    alarms_.insert(due);
}

// An alarm of the application's clock has rung. If it rang early, the next one might do so, too, so
// we poll the clock instead.
void StepLoop::on_alarm(TimePoint due) {
    alarms_.erase(due);
    const TimePoint now = clock_->now();
    if (now < due) return watch_clock(due);
    const auto next = endpoint_.next_deadline();
    if (!next || *next > now) return arm_timer();
    step_on_deadline();
}

void StepLoop::step_on_deadline() {
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
        callback_timer_.on_deadline(now, endpoint.next_deadline().value_or(now));
        endpoint.on_deadline(now, out);
    });
}

void StepLoop::watch_clock(TimePoint due) {
    if (has_timer_for(due)) return;
    const Duration pause = std::clamp<Duration>(due - clock_->now(), clock_look_min, clock_look_max);
    start_timer(std::chrono::steady_clock::now() + pause, due);
}

void StepLoop::start_timer(std::chrono::steady_clock::time_point end, TimePoint due) {
    timer_due_.reset();  // stays empty if the next line throws
    timer_->wait_until(end, calling<&StepLoop::on_timer>(shared_from_this()), nullptr);
    timer_due_ = due;
}

void StepLoop::on_timer(std::error_code error) {
    if (is_stopped_) return;
    if (error) {
        // This wait was canceled. If starting its replacement failed for lack of memory, try again
        // now that this wait's memory is free.
        if (!timer_due_) shortage_.attempt([&] { arm_timer(); });
        return;
    }
    timer_due_.reset();
    step_on_deadline();
}

// --- what the carrier reports --------------------------------------------------------------------

// One step for the whole batch: the clock is read once, the timer is armed once, and the replies
// are sent together.
void StepLoop::on_datagrams(std::span<const InboundDatagram> datagrams) {
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
        for (const InboundDatagram& datagram : datagrams) {
            const bool is_read =
                shortage_.attempt([&] { endpoint.on_datagram(now, datagram.from, datagram.payload, out); });
            if (!is_read) recover(now);
        }
    });
}

std::optional<StreamId> StepLoop::on_accepted(const SocketAddress& from, FunctionRef<void(StreamId)> adopt) {
    std::optional<StreamId> id;
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
        id = endpoint.on_stream_accepted(now, from, out);
        if (id && !shortage_.attempt([&] { adopt(*id); })) note_failed(endpoint::FinishStream{*id});
    });
    return id;
}

// Closes the stream if its input cannot be handled for lack of memory.
void StepLoop::step_on(StreamId id, Engine::Input input) {
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
        if (shortage_.attempt([&] { input(endpoint, now, out); })) return;
        note_failed(endpoint::FinishStream{id});
        recover(now);
    });
}

void StepLoop::on_connected(StreamId id) {
    step_on(id, [&](Endpoint& endpoint, TimePoint now, Actions& out) {
        endpoint.on_stream_connected(now, id, out);
    });
}

void StepLoop::on_data(StreamId id, BytesView data) {
    step_on(id, [&](Endpoint& endpoint, TimePoint now, Actions& out) {
        endpoint.on_stream_data(now, id, data, out);
    });
}

void StepLoop::on_end(StreamId id) {
    step_on(id,
            [&](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.on_stream_end(now, id, out); });
}

void StepLoop::on_closed(StreamId id, std::error_code error) {
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
        endpoint.on_stream_closed(now, id, error, out);
    });
}

void StepLoop::on_refused(const SocketAddress& to) {
    step([&](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.on_packet_refused(now, to, out); });
}

void StepLoop::on_dropped(const SocketAddress& peer, const Error& why) {
    if (why.code == transport_has_ended()) {
        const EngineThread::Work at_work;
        telemetry_.log.error("stopping, because the transport has ended: {reason}", {{"reason", why.detail}});
        return listener_.on_transport_ended();
    }
    step([&](Endpoint& endpoint, TimePoint, Actions&) { endpoint.on_transport_drop(peer, why); });
}

// --- streams that wait unread --------------------------------------------------------------------

endpoint::Admission StepLoop::admission(const IpAddress& from) {
    const DeferredExceptions deferred(given_executor());
    const endpoint::Admission verdict = endpoint_.admission(clock_->now(), from);
    if (verdict != endpoint::Admission::open) resume_soon();
    return verdict;
}

bool StepLoop::may_read(StreamId id) {
    const DeferredExceptions deferred(given_executor());
    bool is_readable = true;
    shortage_.attempt([&] { is_readable = endpoint_.may_read(clock_->now(), id); });
    if (!is_readable) resume_soon();
    return is_readable || !is_resuming_;
}

// Checks again in 2 ms whether waiting streams can go on. We poll because a stream's wait may end
// with any step, or merely because another stream stalls.
void StepLoop::resume_soon() {
    if (is_resuming_) return;
    is_resuming_ = shortage_.attempt([&] {
        resume_timer_->wait_until(std::chrono::steady_clock::now() + std::chrono::milliseconds(2),
                                  calling<&StepLoop::on_resume_timer>(shared_from_this()), nullptr);
    });
}

void StepLoop::on_resume_timer(std::error_code) {
    if (is_stopped_) return;
    bool has_waiting = true;
    shortage_.attempt([&] { has_waiting = carrier_->resume(); });
    is_resuming_ = false;
    if (has_waiting) resume_soon();
}

// --- names ---------------------------------------------------------------------------------------

void StepLoop::resolve(endpoint::ResolveSeed& asked) {
    // The result is posted, so it never arrives inside this step.
    const auto on_found = [weak = weak_from_this(), mailbox = mailbox_,
                           asked](const Result<std::vector<SocketAddress>>& found) {
        auto task = [weak, asked, found](std::error_code) {
            const auto self = weak.lock();
            if (self == nullptr || self->is_stopped_) return;
            self->step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
                endpoint.on_seed_resolved(now, asked, found, out);
            });
        };
        mailbox->post({.command = std::move(task)});
    };
    resolver_.resolve(asked.join, asked.seed, on_found);
}

}  // namespace memberlist::net
