// InboundCheck: warns if this node reaches the members, but they do not reach it, and says why.
//
// A ping names the address that we advertise, and its ack goes there. So if probes are answered
// only over streams, either UDP is blocked or that address is wrong. Go always blames UDP (state.go
// probeNode). We tell the two apart with a test ping that names no address, whose ack returns the
// way that the ping came. Comparing addresses instead would blame every node behind a NAT.
//
// The check only logs. It sends at most four packets in the life of a node, and none once a probe
// has been answered in a packet. Not thread-safe.
#pragma once

#include <optional>

#include "base/rate_limit.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

class InboundCheck {
public:
    explicit InboundCheck(NodeContext& context) : context_(context) {}

    // A probe was answered in a packet, so the address that we advertise works.
    void on_packet_ack() { is_address_proven_ = true; }
    // `member` has answered a probe over a stream. A packet may still follow.
    void on_stream_ack(const Member& member, Effects& out);
    // The probe of `member` has ended with an ack over a stream, but none in a packet.
    void on_packets_missed(TimePoint now, const Member& member);
    // An ack has arrived that no other part of the node waits for. It may answer our test ping.
    void on_other_ack(std::uint32_t seq_no);
    void on_push_pull_tick();

private:
    void warn_of_address(TimePoint now, const Member& member);

    NodeContext& context_;
    bool is_address_proven_ = false;
    std::optional<std::uint32_t> open_test_;  // the number of the last test ping, until its ack
    unsigned tests_sent_ = 0;
    unsigned tests_answered_ = 0;
    RateLimit address_warnings_{1, std::chrono::minutes(1)};
    // Push/pull ticks at which we had peers, but nobody had ever connected to us.
    Duration::rep ticks_without_streams_ = 0;
};

}  // namespace memberlist::core
