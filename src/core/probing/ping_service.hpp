// PingService: answers pings, and pings on behalf of other nodes and of the application (Go: net.go
// handlePing, handleIndirectPing; ping_delegate; Memberlist.Ping).
//
// Bounded: at most NodeLimits::relays pings on behalf of others are in flight, and at most 16
// pings per packet are answered or passed on. Each names the address for its answer, so a packet
// full of them would flood a third party. Honest nodes send one. Not thread-safe.
#pragma once

#include "base/rate_limit.hpp"
#include "core/gossip/gossip.hpp"
#include "core/rules/corrections.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

// A seed's ack to the ping that follows our join. A node gossips about each member that it accepts,
// and adds gossip to its acks. So our own alive message there spares the seed a second push/pull.
// A distant seed may have sent all that gossip before the ping arrives, so its packets count from
// the ping on.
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
    // Tells the nodes on whose behalf we are pinging `to` (Config::detect_closed_ports).
    void on_packet_refused(const SocketAddress& to, Effects& out);
    void start_ping(TimePoint now, OpId operation, const Node& target, const PingPath& path, Effects& out,
                    std::optional<Duration> ack_timeout = {});
    // The same with our alive message in front, so that a member that acks has also heard of us.
    void start_introduction(TimePoint now, OpId operation, const Node& target, Effects& out);
    // We reconnect only to members that have answered us, and a partition may begin before the
    // first probe. It always separates the two ends of some join, so a seed pings its joiner at
    // once. The ping takes a stream, because an ack in a packet would use up the joiner's gossip.
    void verify_joiner(TimePoint now, MemberId id, Effects& out);
    // The same in a packet, for a member that we may not dial before it has answered.
    void verify_by_packet(TimePoint now, MemberId id, Effects& out);

    // Returns false if no member has answered at that address, as behind a load balancer.
    bool ping_seed(TimePoint now, const SocketAddress& seed, Effects& out);
    // Sees each message of a packet.
    void on_message(const SocketAddress& from, const wire::PacketMessage& message) {
        if (echo_ || context_.acks.count(PingPurpose::seed) > 0) read_echo(from, message);
    }
    // The packet ends. Returns the echo that it was, if any.
    std::optional<JoinEcho> end_packet(Effects& out) {
        if (!borrowed_.empty()) gossip_.hand_on(borrowed_, echo_->seed, out);
        return echo_;
    }

    // For the pings that these functions have added to NodeContext::acks.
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
    // In the long run, an attacker registers members that answer no faster than probes would.
    RateLimit joiners_{64, 64 * context_.config.probe_interval};
    std::optional<JoinEcho> echo_;  // of this packet
    std::vector<Bytes> borrowed_;   // the user messages in it
    int asked_ = 0;                 // pings in this packet
};

}  // namespace memberlist::core
