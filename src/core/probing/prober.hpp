// Prober: runs one round per probe interval, in which it asks one member whether it is alive (SWIM
// section 3.1; Go: state.go probe, probeNode).
//
//   direct ping ──timeout──► indirect pings + stream ping ──interval over──► verdict
//
// The direct ping may be repeated until the verdict (Config::pings_per_probe). An ack ends the
// round at any time. Rounds do not overlap: ticks that come due during a round start one more round
// when it ends. Not thread-safe.
//
// With Config::detect_closed_ports, a packet that the member's host refuses skips the timeout, if
// we know another member that can confirm a closed port (witnesses.hpp). If the stream is refused,
// too, and a helper (a member asked for an indirect ping) reports a refusal as well, the member is
// declared dead as soon as the helpers' nacks are in. Go ignores refusals.
#pragma once

#include <array>
#include <optional>

#include "core/gossip/gossip.hpp"
#include "core/probing/inbound_check.hpp"
#include "core/probing/ping_repeats.hpp"
#include "core/probing/witnesses.hpp"
#include "core/rules/failure_rules.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

class Prober {
public:
    Prober(NodeContext& context, FailureRules& failure_rules, Gossip& gossip, InboundCheck& inbound)
        : context_(context), failure_rules_(failure_rules), gossip_(gossip), inbound_(inbound) {}

    void on_tick(TimePoint now, Effects& out);
    // Removes members that have been dead or left for SwimConfig::gossip_to_the_dead_time, a
    // bounded number per step. Called again by its own timer.
    void forget_the_long_gone(TimePoint now);
    void on_ack_overdue(TimePoint now, Effects& out);
    void on_direct_timeout(Effects& out);
    void on_verdict_due(TimePoint now, Effects& out);

    // Handles the ack to `ping`, which must be a ping of the probe in progress.
    void on_ack(TimePoint now, const SocketAddress& from, const wire::Ack& ack, const PendingAck& ping,
                Effects& out);
    // Takes a seed's round trip as the first estimate. Where round trips are long, the first probe
    // then does not repeat its ping too early.
    void on_seed_round_trip(Duration round_trip) {
        if (!repeats_.timeout()) repeats_.on_round_trip(round_trip);
    }
    // The time within which members usually answer a ping. Zero until one has answered.
    Duration round_trip_bound() const { return repeats_.timeout().value_or(Duration::zero()); }
    void on_stream_ack(const SocketAddress& dialed, Effects& out);
    void on_ping(const wire::Ping& ping) { witnesses_.on_ping(ping); }
    // Ignores the nack unless it belongs to the probe in progress, or is the special nack by which
    // a member offers to confirm closed ports (Witnesses::offer).
    void on_nack(TimePoint now, const wire::Nack& nack, Effects& out);
    // A packet to `to` could not be sent, so do not wait for the direct answer.
    void on_send_failed(const SocketAddress& to, Effects& out);
    // The host at `to` says that nothing listens on that port. Anybody can forge such a report.
    void on_packet_refused(TimePoint now, const SocketAddress& to, Effects& out);
    void on_stream_refused(std::uint32_t seq_no);

private:
    enum class Phase : std::uint8_t { direct, indirect };

    struct Round {
        // The sequence number of the probe's first ping. The indirect and stream pings use it, too.
        std::uint32_t seq_no = 0;
        // Each ping has a number of its own, so that its ack tells the round trip.
        std::array<std::uint32_t, PingRepeats::pings_max> pings{};
        std::size_t ping_count = 0;
        MemberId target{};
        std::uint32_t incarnation = 0;  // the incarnation that we accuse if the probe fails
        TimePoint sent{};
        TimePoint deadline{};
        Phase phase = Phase::direct;
        // The change to our own health score (Awareness) if the probed member turns out to be
        // alive.
        int health_delta = -1;
        std::uint32_t nacks_expected = 0;
        std::uint32_t nacks_received = 0;
        bool stream_answered = false;
        bool packet_refused = false;
        bool stream_refused = false;
        bool helper_refused = false;
        // Whether we have put off the probe's verdict once, because our timer fired late.
        bool is_postponed = false;
        TimerId repeat_timer;
        TimerId direct_timer;
        TimerId verdict_timer;
    };

    void start_next_round(TimePoint now, Effects& out);
    std::optional<MemberId> next_target(TimePoint now);
    void start_to_forget(TimePoint now);
    void start_round(TimePoint now, MemberId target, Effects& out);
    void send_direct_ping(TimePoint now, std::uint32_t seq_no, Effects& out);
    void schedule_repeat(TimePoint now);
    void pick_helpers(const Member& target);
    void ask_others(Effects& out);
    void ask_helpers(bool is_repeat, Effects& out);
    bool trusts_refusal_of(const Member& member) const;
    bool has_found_port_closed() const;
    bool postpone_late_verdict(TimePoint now);
    int health_lost(const Round& round) const;
    void finish_round(TimePoint now, int health_delta, Effects& out);

    NodeContext& context_;
    FailureRules& failure_rules_;
    Gossip& gossip_;
    InboundCheck& inbound_;
    std::optional<Round> round_;
    PingRepeats repeats_;
    Witnesses witnesses_{context_};
    // How many members at the start of MemberTable::all() forget_the_long_gone() has yet to
    // examine.
    std::size_t unseen_by_forget_ = 0;
    TimerId forget_timer_;
    // A full table starts no search for members to forget before this time. A new pass of probes
    // over all members always starts one.
    TimePoint next_forget_{};
    bool tick_is_pending_ = false;
    // Limits the refused packets that we handle between probes, because each costs a search of the
    // member table.
    RateLimit refusals_{16, context_.config.probe_interval};
    RateLimit extra_rounds_{1, context_.config.probe_interval};
    std::vector<MemberId> helpers_;  // scratch: the members asked for indirect pings
};

}  // namespace memberlist::core
