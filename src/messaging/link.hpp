// Link: tracks the state of our TCP connection to one member. It knows no messages and does no I/O:
// next() says what is due, and Peer does it. Not thread-safe.
//
//   closed ──dial──► dialing ──► connected ──greeting──► greeted ──batch──► sending
//     ▲                              │                                      │    ▲
//     │                    ends without a greeting               confirmation    batch
//     │                              ▼                                      ▼    │
//     └──── pinging ◄──ping──── hung_up                                      idle
//
// Each state with a connection also leads to `closed`, if the connection breaks, falls silent or is
// given up.
//
// A Go node closes our connection without a greeting ("hangs up"), but so does a proxy in front of
// a dead member. So we conclude that a member keeps no connections only if it has answered a ping
// over TCP between two hang-ups.
//
// Only the on_ functions change the state, each along its arrow. These always hold:
// - While the link is open (greeted, sending or idle), the member's boot id is known, and no ping
//   counts as evidence that it lacks connections.
// - Only `sending` has a transfer time.
// - The count of failures stays below its limit, which bounds the timeouts that double with it.
#pragma once

#include <algorithm>

#include "messaging/capabilities.hpp"
#include "messaging/path.hpp"

namespace memberlist::messaging {

class Link {
public:
    static constexpr Duration idle_time = std::chrono::seconds(30);

    enum class State : std::uint8_t { closed, dialing, connected, greeted, sending, idle, hung_up, pinging };
    enum class Step : std::uint8_t {
        wait,
        dial,
        ping,
        send_batch,
        send_one_shots,
        close,         ///< The connection has been idle for `idle_time`.
        close_silent,  ///< The member's greeting or confirmation is overdue.
    };
    // Whether the queued messages get another attempt after a connection or a ping has ended.
    enum class RetryDecision : std::uint8_t { retry, give_up };

    // `member` outlives this object.
    Link(Capabilities& member, Duration probe_timeout) : member_(member), probe_timeout_(probe_timeout) {}

    State state() const { return state_; }
    bool is_open() const {
        return state_ == State::greeted || state_ == State::sending || state_ == State::idle;
    }
    bool has_connection() const {
        return state_ == State::dialing || state_ == State::connected || is_open();
    }
    Reach reach(TimePoint now) const;
    Step next(TimePoint now, bool has_work) const;
    // The next time at which the result of reach(), next() or is_slow_dial() may change without any
    // input.
    TimePoint next_deadline(TimePoint now) const;
    Duration time_in_state(TimePoint now) const { return now - since_; }
    // The timeout of a ping over TCP. It doubles with each failure, so that a distant member gets
    // enough time in the end.
    Duration ping_timeout() const {
        return std::max<Duration>(stall_time(), std::chrono::seconds(1)) * (1 << failures_);
    }
    // Whether the dial has taken so long that a live member would probably have greeted us by now.
    bool is_slow_dial(TimePoint now) const;

    // --- what happened ---
    void on_dialed(TimePoint now);
    void on_connected(TimePoint now);
    void on_greeted(TimePoint now);
    // `transfer_time`: how long the batch's bytes may take on a link that works.
    void on_batch_sent(TimePoint now, Duration transfer_time);
    void on_confirmed(TimePoint now);
    // Call it when nothing waits to be sent. Earlier failures then no longer count, and a new
    // connection becomes idle.
    void on_no_work(TimePoint now);
    // We have given up the connection or the ping ourselves, so no failure is counted.
    void on_abandoned(TimePoint now);
    void on_ping_sent(TimePoint now);
    // Forgets earlier failures. Call it when the member has responded to a whole message, or when
    // no message is left to send.
    void on_progress() { failures_ = acks_ = 0; }
    RetryDecision on_closed(TimePoint now, std::error_code why);
    RetryDecision on_ping_over(TimePoint now, bool is_acked);
    // next() asks for no dial, ping or send before `time`.
    void pause_until(TimePoint time) { paused_until_ = time; }
    // Avoids connections for a minute, in which small messages take packets.
    void avoid(TimePoint now);
    // Ends avoid(), because the member has greeted us or may be a new process.
    void stop_avoiding() {
        avoided_until_ = TimePoint::min();
        refused_dials_ = 0;
    }

private:
    void enter(TimePoint now, State state);
    RetryDecision on_hung_up(TimePoint now);
    RetryDecision on_failure(TimePoint now, bool may_retry);
    void assert_invariants() const;
    bool is_waiting() const;
    Duration stall_time() const { return 2 * probe_timeout_; }
    Duration silence_time() const;

    Capabilities& member_;
    const Duration probe_timeout_;
    State state_ = State::closed;
    TimePoint since_{};
    Duration transfer_time_{};    // how long the bytes of the unconfirmed batch may take
    unsigned failures_ = 0;       // failed connections and pings since on_progress()
    unsigned acks_ = 0;           // acked pings in a row, each after a hang-up
    unsigned refused_dials_ = 0;  // refused dials since the last greeting
    TimePoint paused_until_ = TimePoint::min();
    TimePoint avoided_until_ = TimePoint::min();
};

}  // namespace memberlist::messaging
