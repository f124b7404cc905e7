// PingService: answers pings, and pings on behalf of other nodes and of the application (Go: net.go
// handlePing, handleIndirectPing; ping_delegate; Memberlist.Ping).
//
// Bounded: at most NodeLimits::relays pings on behalf of others are in flight, and at most 16
// pings per packet are answered or passed on. Each names the address for its answer, so a packet
// full of them would flood a third party. Honest nodes send one. Not thread-safe.
#pragma once

#include <array>
#include <unordered_map>

#include "core/gossip/gossip.hpp"
#include "core/rules/corrections.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

class PingService {
public:
    PingService(NodeContext& context, Gossip& gossip, Corrections& corrections)
        : context_(context), gossip_(gossip), corrections_(corrections) {}

    // A packet begins, which may contain several pings.
    void on_packet() { asked_ = 0; }
    void on_ping(TimePoint now, const SocketAddress& from, const wire::Ping& ping, Effects& out);
    void on_indirect_ping(TimePoint now, const SocketAddress& from, const wire::IndirectPing& request,
                          Effects& out);
    void on_ack(TimePoint now, const wire::Ack& ack, Effects& out);
    // A C++ seed pings its joiner at once (verification.hpp). Our ack to that carries no gossip:
    // the seed has all our news, and each piece is sent only a few times. Go always adds gossip.
    void expect_ping_from_seed(TimePoint now, const SocketAddress& seed);
    void on_relay_timeout(std::uint32_t seq_no, Effects& out);

    void start_ping(TimePoint now, OpId operation, const Node& target, const PingPath& path, Effects& out);
    // It has been answered. Does nothing if there is no such ping.
    void finish_user_ping(TimePoint now, std::uint32_t seq_no, Effects& out);
    void on_user_ping_timeout(TimePoint now, std::uint32_t seq_no, Effects& out);
    // Ends the application's ping, if `operation` is one.
    void cancel(OpId operation, std::error_code error, Effects& out);
    void cancel_all(std::error_code error, Effects& out);

    // Pings in flight, for other nodes and for the application.
    std::size_t relays() const { return relays_.size(); }
    std::size_t user_pings() const { return user_pings_.size(); }

private:
    struct Relay {
        std::uint32_t requested_seq_no;
        SocketAddress requester;
        bool wants_nack;
        TimerId timer;
    };
    struct UserPing {
        OpId operation;
        TimePoint sent;
        TimerId timer;
    };
    struct Seed {
        SocketAddress address;
        TimePoint expected_until = TimePoint::min();
    };
    using UserPings = std::unordered_map<std::uint32_t, UserPing>;

    bool may_answer(const SocketAddress& from);
    bool take_expected_ping(TimePoint now, const SocketAddress& from);
    void finish(UserPings::iterator ping, std::error_code error, Duration round_trip, Effects& out);

    NodeContext& context_;
    Gossip& gossip_;
    Corrections& corrections_;
    // By our sequence number. For look-up only; iteration would depend on the hash.
    std::unordered_map<std::uint32_t, Relay> relays_;
    UserPings user_pings_;
    std::array<Seed, 4> seeds_;  // of our latest joins
    int asked_ = 0;              // pings in this packet
};

}  // namespace memberlist::core
