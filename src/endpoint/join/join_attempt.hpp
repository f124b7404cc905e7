// JoinAttempt: one exchange of a join with one address, and what its reply proves.
//
// Go's responder answers a push/pull before it merges, and reports no refusal. A joiner that its
// merge delegate or version check turned away seems to have joined (Go: net.go handleConn,
// mergeRemoteState). So the reply to a join can prove that the peer lists us, but not that it does
// not. Once the peer has closed the stream, it has merged. Then we ask again.
//
// Behind a load balancer, that question may reach another node, which has yet to hear of us. Its
// answer is a refusal only once gossip has had its time. Without such evidence, an answered join
// counts, as in Go.
#pragma once

#include <optional>
#include <string>

#include "base/strong_id.hpp"
#include "core/sync/own_record.hpp"

namespace memberlist::endpoint {

enum class JoinStep : std::uint8_t {
    /// The push/pull that joins, with our whole table.
    push,
    /// The same once more, for a peer that listed us as dead or left at an incarnation not below
    /// ours: we were restarted. By now we have refuted it.
    push_again,
    /// A ping, whose ack may prove that the peer lists us (core::JoinEcho). Otherwise we check.
    echo,
    /// A push/pull that carries no members, not even ourselves. Merge delegates are asked about
    /// joins only, so a node that was refused would slip in.
    check,
    /// A ping for our own name, because the last answer may have been our own. Only we answer it.
    ping,
};

struct JoinAttempt {
    JoinId join{};
    SocketAddress to;
    std::string name;  ///< The node's name, if the seed had one.
    JoinStep step = JoinStep::push;
    /// Our incarnation, as sent in this exchange.
    std::uint32_t told_incarnation = 0;
    /// The first exchange of a background join, which may have to be a look (core::Reconnector).
    bool is_unasked = false;
    /// Checks that did not list us, but may have reached another node than the push.
    std::uint8_t inconclusive_checks = 0;
    /// Stats::datagrams_received when we pushed.
    std::uint64_t packets_before = 0;
};

struct JoinVerdict {
    enum class Kind : std::uint8_t { joined, refused, ourselves, unproven } kind;
    /// If unproven: the step to take when the peer has merged.
    JoinStep next = JoinStep::check;
};

struct JoinReply {
    std::optional<core::OwnRecord> record;  ///< What it lists under our name.
    bool lists_others = false;
    /// Somebody has joined us during the exchange: perhaps we did.
    bool may_be_ours = false;
    /// The address is no member's own, and several members may be behind it.
    bool may_be_balanced = false;
    /// Packets have arrived since we pushed, so gossip can work.
    bool has_packets = false;
};

// Judges the reply to `attempt`. `incarnation`: ours by now.
JoinVerdict judge_reply(const JoinAttempt& attempt, const JoinReply& reply, std::uint32_t incarnation);

// `join_refused`, with what the peer lists under our name.
Error refusal_of(const std::optional<core::OwnRecord>& record);

}  // namespace memberlist::endpoint
