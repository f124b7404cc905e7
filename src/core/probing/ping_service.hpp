// PingService: answers pings, and pings on behalf of other nodes and of the application (Go: net.go
// handlePing, handleIndirectPing; ping_delegate; Memberlist.Ping).
//
// Bounded: at most NodeLimits::relays pings on behalf of others are in flight, and at most 16 pings
// per packet are answered or passed on. Each ping names the address for its answer, so a packet
// full of pings could flood a third party. Honest nodes send one ping per packet. Not thread-safe.
#pragma once

#include "base/rate_limit.hpp"
#include "core/gossip/gossip.hpp"
#include "core/rules/corrections.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

// What we learn from a seed's ack to the ping that follows our join. A node gossips about each
// member that it accepts, and adds gossip to its acks. So our own alive message in that gossip
// proves that the seed has accepted us, and spares the seed a second push/pull. A distant seed may
// have sent all that gossip before the ping arrives, so any of its packets counts from the moment
// that we send the ping.
struct JoinEcho {
    SocketAddress seed;
    bool lists_us = false;
};

class PingService {
public:
    PingService(NodeContext& context, Gossip& gossip, Corrections& corrections)
        : context_(context), gossip_(gossip), corrections_(corrections) {}

    // A packet begins, which may contain several pings.
    void on_packet() {
        asked_ = 0;
        echo_.reset();
        borrowed_.clear();
    }
    void on_ping(TimePoint now, const SocketAddress& from, const wire::Ping& ping, Effects& out);
    void on_indirect_ping(TimePoint now, const SocketAddress& from, const wire::IndirectPing& request,
                          Effects& out);
    // The host at `to` has refused a packet. Reports that to the nodes on whose behalf we are
    // pinging `to` (Config::detect_closed_ports).
    void on_packet_refused(const SocketAddress& to, Effects& out);
    void start_ping(TimePoint now, OpId operation, const Node& target, const PingPath& path, Effects& out,
                    std::optional<Duration> ack_timeout = {});
    // Like start_ping(), but our alive message precedes the ping, so that a member that acks has
    // also heard of us.
    void start_introduction(TimePoint now, OpId operation, const Node& target, Effects& out);
    // Pings a member that has just joined through us. We reconnect only to members that have
    // answered us, and a partition may begin before the first probe. A partition always separates
    // the two ends of some join, so a seed pings its joiner at once. The ping goes over a stream,
    // because an ack in a packet would use up transmissions of the joiner's gossip.
    void verify_joiner(TimePoint now, MemberId id, Effects& out);
    // Like verify_joiner(), but pings in a packet, for a member that we may not dial before it has
    // answered.
    void verify_by_packet(TimePoint now, MemberId id, Effects& out);

    // Pings the seed that we have joined (see JoinEcho). Sends nothing and returns false if no
    // member has answered us at that address, as happens behind a load balancer.
    bool ping_seed(TimePoint now, const SocketAddress& seed, Effects& out);
    // Call it for each message of a packet. Looks for signs that a seed has accepted our join
    // (JoinEcho).
    void on_message(const SocketAddress& from, const wire::PacketMessage& message) {
        if (echo_ || context_.acks.count(PingPurpose::seed) > 0) read_echo(from, message);
    }
    // Call it after the last message of a packet. Returns a JoinEcho if the packet held a seed's
    // ack.
    std::optional<JoinEcho> end_packet(Effects& out) {
        if (!borrowed_.empty()) gossip_.hand_on(borrowed_, echo_->seed, out);
        return echo_;
    }

    // Handle the ack or the timeout of a ping that this class has added to NodeContext::acks.
    void on_ack(TimePoint now, std::uint32_t seq_no, const PendingAck& ping, Effects& out);
    void on_timeout(TimePoint now, std::uint32_t seq_no, Effects& out);
    // Ends the application's ping, if `operation` is one.
    void cancel(OpId operation, std::error_code error, Effects& out);
    void cancel_all(std::error_code error, Effects& out);

private:
    bool may_answer(const SocketAddress& from);
    bool may_testify_about(std::string_view name, const IpAddress& prober) const;
    void read_echo(const SocketAddress& from, const wire::PacketMessage& message);
    std::uint32_t await_ack(TimePoint deadline, PendingAck ping);
    void end(std::uint32_t seq_no, std::error_code error, Duration round_trip, Effects& out);

    NodeContext& context_;
    Gossip& gossip_;
    Corrections& corrections_;
    // Limits the pings that verify members. In the long run, an attacker thus gets members verified
    // no faster than probes would verify them.
    RateLimit joiners_{64, 64 * context_.config.probe_interval};
    std::optional<JoinEcho> echo_;  // set if the current packet holds a seed's ack
    std::vector<Bytes> borrowed_;   // user messages that followed that ack
    int asked_ = 0;                 // pings seen in the current packet
};

}  // namespace memberlist::core
