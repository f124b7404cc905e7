#include "messaging/link.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/backoff.hpp"

namespace memberlist::messaging {

namespace {

constexpr unsigned link_failures_max = 4;
constexpr Backoff redial_pauses{.first = std::chrono::milliseconds(20), .longest = std::chrono::seconds(1)};
constexpr Backoff avoid_times{.first = std::chrono::seconds(5), .longest = std::chrono::minutes(1)};
// The shortest time that we wait for a frame. It allows for one lost segment, which TCP repeats
// after a second if it has not yet measured the round trip.
constexpr Duration shortest_silence = std::chrono::seconds(2);

bool is_break(const std::error_code& code) {
    return code == Errc::stream_closed || code == std::errc::connection_reset ||
           code == std::errc::broken_pipe || code == std::errc::connection_aborted;
}

bool is_timeout(const std::error_code& code) {
    return code == Errc::timed_out || code == std::errc::timed_out;
}

// Whether the member owes us a greeting or a confirmation.
bool awaits_frame(Link::State state) {
    return state == Link::State::connected || state == Link::State::sending;
}

}  // namespace

// --- what is due ---------------------------------------------------------------------------------

bool Link::is_waiting() const {
    return state_ == State::dialing || state_ == State::connected || state_ == State::sending ||
           state_ == State::pinging;
}

bool Link::is_slow_dial(TimePoint now) const {
    return (state_ == State::dialing || state_ == State::connected) && now >= since_ + probe_timeout_;
}

// How long we wait for a greeting or a confirmation. Batches are sized to take a fraction of this
// time, so even a large message does not exceed it. It doubles with each failure, in case the link
// or the member is merely that slow.
Duration Link::silence_time() const {
    return (std::max(shortest_silence, 4 * probe_timeout_) + transfer_time_) * (1 << failures_);
}

Reach Link::reach(TimePoint now) const {
    if (now < avoided_until_)
        return member_.lacks_connections() ? Reach::one_shot_streams : Reach::packets_only;
    // A dial that hangs suggests that TCP is blocked, so we use packets. But if TCP has worked
    // before, the member is more likely gone, and nobody would report the loss of those packets.
    if (state_ == State::dialing && !member_.keeps_connections() && now >= since_ + shortest_silence)
        return Reach::packets_only;
    if (failures_ > 0 || (is_waiting() && now >= since_ + stall_time())) return Reach::stalled;
    return is_open() ? Reach::connected : Reach::dialable;
}

Link::Step Link::next(TimePoint now, bool has_work) const {
    assert_invariants();
    const bool may_begin = has_work && now >= paused_until_;
    switch (state_) {
        case State::closed:
            if (!may_begin) return Step::wait;
            return reach(now) == Reach::one_shot_streams ? Step::send_one_shots : Step::dial;
        case State::hung_up: return may_begin ? Step::ping : Step::wait;
        case State::greeted:
        case State::idle:
            if (may_begin) return Step::send_batch;
            return now >= since_ + idle_time ? Step::close : Step::wait;
        case State::connected:
        case State::sending: return now >= since_ + silence_time() ? Step::close_silent : Step::wait;
        case State::dialing:
        case State::pinging: break;  // a dial or a ping ends by its stream's own timeout
    }
    return Step::wait;
}

TimePoint Link::next_deadline(TimePoint now) const {
    TimePoint next = TimePoint::max();
    const auto consider = [&](TimePoint time) { next = time > now ? std::min(next, time) : next; };
    consider(paused_until_);
    if (is_waiting()) consider(since_ + stall_time());
    if (state_ == State::dialing || state_ == State::connected) consider(since_ + probe_timeout_);
    if (state_ == State::dialing) consider(since_ + shortest_silence);
    if (awaits_frame(state_)) consider(since_ + silence_time());
    if (state_ == State::greeted || state_ == State::idle) consider(since_ + idle_time);
    return next;
}

// --- what happened -------------------------------------------------------------------------------

void Link::enter(TimePoint now, State state) {
    state_ = state;
    since_ = now;
    transfer_time_ = Duration::zero();
}

void Link::on_dialed(TimePoint now) {
    MEMBERLIST_ASSERT(state_ == State::closed);
    enter(now, State::dialing);
}

void Link::on_connected(TimePoint now) {
    MEMBERLIST_ASSERT(state_ == State::dialing);
    enter(now, State::connected);
}

void Link::on_greeted(TimePoint now) {
    MEMBERLIST_ASSERT(state_ == State::connected);
    enter(now, State::greeted);
    stop_avoiding();
    acks_ = 0;
}

void Link::on_batch_sent(TimePoint now, Duration transfer_time) {
    MEMBERLIST_ASSERT(state_ == State::greeted || state_ == State::idle);
    enter(now, State::sending);
    transfer_time_ = transfer_time;
}

// The member has confirmed a batch. We cannot control when it sends a confirmation, so the state
// need not be `sending`.
void Link::on_confirmed(TimePoint now) {
    MEMBERLIST_ASSERT(is_open());
    enter(now, State::idle);
}

void Link::on_no_work(TimePoint now) {
    on_progress();
    if (state_ == State::greeted) enter(now, State::idle);
}

void Link::on_abandoned(TimePoint now) { enter(now, State::closed); }

void Link::on_ping_sent(TimePoint now) {
    MEMBERLIST_ASSERT(state_ == State::hung_up);
    enter(now, State::pinging);
}

Link::RetryDecision Link::on_closed(TimePoint now, std::error_code why) {
    MEMBERLIST_ASSERT(has_connection());
    const State before = state_;
    enter(now, State::closed);
    if (before == State::connected && why == Errc::stream_closed) return on_hung_up(now);
    if (before == State::idle) return RetryDecision::retry;  // nothing was under way
    // A broken or silent connection is worth a new dial: a firewall that has forgotten the old
    // connection lets a new one through.
    const RetryDecision decision =
        on_failure(now, is_break(why) || (awaits_frame(before) && is_timeout(why)));
    if (decision == RetryDecision::give_up && is_timeout(why)) avoid(now);
    // A refused dial usually means a restart, so we avoid connections only briefly at first.
    // Repeated refusals suggest a firewall, so the time grows.
    if (why == std::errc::connection_refused && !member_.keeps_connections())
        avoided_until_ = now + avoid_times.after(++refused_dials_);
    return decision;
}

// The member has closed the connection without a greeting, as Go does. If the member has greeted us
// before, we need more acked pings to conclude that it keeps no connections: it is more likely at
// its limit of streams than replaced by a Go member.
Link::RetryDecision Link::on_hung_up(TimePoint now) {
    const unsigned acks_needed = member_.boot_id() != 0 ? 4 : 1;
    if (member_.lacks_connections() || acks_ >= acks_needed) {
        member_.on_hang_up_confirmed();
        on_progress();
    } else {
        enter(now, State::hung_up);
        if (acks_ > 0) pause_until(now + redial_pauses.after(acks_));
    }
    if (!member_.keeps_connections()) avoid(now);
    return RetryDecision::retry;
}

Link::RetryDecision Link::on_ping_over(TimePoint now, bool is_acked) {
    MEMBERLIST_ASSERT(state_ == State::pinging);
    enter(now, State::closed);
    if (!is_acked) return on_failure(now, true);
    ++acks_;
    return RetryDecision::retry;
}

Link::RetryDecision Link::on_failure(TimePoint now, bool may_retry) {
    acks_ = 0;
    member_.on_connection_failed();
    if (may_retry && ++failures_ < link_failures_max) {
        if (failures_ > 1) pause_until(now + redial_pauses.after(failures_));
        return RetryDecision::retry;
    }
    failures_ = 0;
    avoid(now);
    // A member that has had connections is probably restarting, so we try again sooner.
    if (member_.keeps_connections()) avoided_until_ = now + avoid_times.first;
    return RetryDecision::give_up;
}

void Link::avoid(TimePoint now) { avoided_until_ = now + avoid_times.longest; }

void Link::assert_invariants() const {
    MEMBERLIST_ASSERT(failures_ < link_failures_max);
    MEMBERLIST_ASSERT(state_ == State::sending || transfer_time_ == Duration::zero());
    MEMBERLIST_ASSERT(!is_open() || (member_.boot_id() != 0 && acks_ == 0));
}

}  // namespace memberlist::messaging
