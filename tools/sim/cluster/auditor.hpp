// Auditor: checks every node of a simulated world against the protocol's rules, after each input
// that the node handles (a step).
//
// Decodes packets with the keys of their senders, tracks every node's member table, and passes what
// it sees to the checkers (checkers/*.hpp). A table is compared as a whole, but only after a step
// that changed it. Meant for clusters of up to a few hundred nodes, because its memory grows with
// the square of their number.
#pragma once

#include <memory>
#include <vector>

#include "sim/checkers/bounds_checker.hpp"
#include "sim/checkers/broadcast_limit_checker.hpp"
#include "sim/checkers/correction_checker.hpp"
#include "sim/checkers/direct_answer_checker.hpp"
#include "sim/checkers/incarnation_checker.hpp"
#include "sim/checkers/operation_checker.hpp"
#include "sim/checkers/packet_budget_checker.hpp"
#include "sim/checkers/plain_text_checker.hpp"
#include "sim/checkers/probe_rate_checker.hpp"
#include "sim/checkers/resurrection_checker.hpp"
#include "sim/checkers/self_belief_checker.hpp"
#include "sim/checkers/stream_checker.hpp"
#include "sim/cluster/packet_tap.hpp"
#include "testing/world/world.hpp"

namespace memberlist::sim {

// Counts protocol events over all nodes. The counts show whether a simulation has exercised the
// protocol at all.
struct ProtocolCounters {
    std::uint64_t refutations = 0;
    std::uint64_t suspicions = 0;
    std::uint64_t joins = 0;
    std::uint64_t leaves = 0;    ///< Counted once for each node that sees a member leave.
    std::uint64_t failures = 0;  ///< Counted once for each node that sees a member fail.
    std::uint64_t conflicts = 0;
    std::uint64_t updates = 0;
    std::uint64_t user_messages = 0;
    std::uint64_t corrections = 0;
    std::uint64_t direct_answers = 0;
    std::uint64_t heal_attempts = 0;
    std::uint64_t degraded_probes = 0;
    std::uint64_t indirect_pings = 0;  ///< Requests to ping a member on another node's behalf.
    std::uint64_t nacks = 0;
    std::uint64_t gossip_to_the_dead = 0;  ///< Gossip packets to members seen as dead.

    // Adds the counters that one node keeps itself.
    void add(const core::SwimCounters& node) {
        refutations += node.refutations;
        corrections += node.corrections;
        direct_answers += node.direct_answers;
        heal_attempts += node.heal_attempts;
        degraded_probes += node.degraded_probes;
    }
};

class Auditor final : public Observer {
public:
    // `world` and `findings` must outlive this object.
    Auditor(World& world, Findings& findings) : world_(world), findings_(findings) {}

    // Raises the limits that depend on the cluster's size, because nodes may know `count` members
    // that an attacker has made up.
    void allow_invented_members(std::size_t count) { invented_members_ = count; }
    // Checks that no stream has been open for too long, that no relayed ping or application's ping
    // is still in flight, and that every node still probes. Call it when nothing has disturbed the
    // nodes for 15 probe intervals.
    void check_calm();
    // Shuts every process down in order and checks that no operation or stream is left open.
    void shut_down_all();

    // Returns the totals over all processes, including those that have ended.
    ProtocolCounters counters() const;

    void on_boot(HostId host, const endpoint::EndpointConfig& config) override;
    void on_crash(HostId host) override;
    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override;
    void on_step(HostId host) override;
    void on_operation(HostId host, OpId operation) override { operations_.on_start(host, operation); }

private:
    struct Watched {
        endpoint::EndpointConfig config;
        std::unique_ptr<PacketTap> tap;
        ViewTracker view;
        // The value of changes_of() when the node's member table was last compared.
        std::uint64_t changes = ~std::uint64_t{0};
        std::map<StreamId, TimePoint> streams;  // when each open stream was opened
        ProbeRateChecker::History probes;
        // Probes out of turn, after a port refused a packet. They have the same rate limit as
        // regular probes.
        ProbeRateChecker::History extra_probes;
        core::SwimCounters last;
        std::uint64_t corrections = 0;  // packets that we have recognized as corrections
        CorrectionChecker::History corrections_sent;
        // The member that this node has most recently announced as failed.
        Node last_failed;
        std::uint64_t leave_repeats = 0;   // packets that we have recognized as a repeated leave
        std::uint64_t direct_answers = 0;  // packets recognized as direct answers to accusers
        DirectAnswerChecker::History answers_sent;
    };

    // How many different member names the nodes can know.
    std::size_t names() const { return world_.host_count() + invented_members_; }
    Watched& at(HostId host) { return watched_[static_cast<std::size_t>(host)]; }
    void check_packet(HostId host, BytesView datagram, const SocketAddress& to);
    void check_messages(HostId host, const SocketAddress& to);
    void check_correction(HostId host, std::string_view subject, const SocketAddress& to);
    bool is_correction(HostId host, const wire::PacketMessage& message, const SocketAddress& to);
    bool is_leave_repeat(HostId host, const wire::PacketMessage& message);
    bool is_direct_answer(HostId host, const wire::PacketMessage& message);
    bool sees_as_dead(HostId host, const SocketAddress& to) const;
    void count(const Event& event);
    void compare_table(HostId host, Watched& watched);
    void follow_streams(HostId host, Watched& watched);

    World& world_;
    Findings& findings_;
    std::size_t invented_members_ = 0;
    std::vector<Watched> watched_;  // indexed by HostId
    std::vector<Bytes> messages_;   // the messages of the packet being checked
    ProtocolCounters counters_;
    IncarnationChecker incarnations_{findings_};
    ResurrectionChecker resurrections_{findings_};
    SelfBeliefChecker self_beliefs_{findings_};
    OperationChecker operations_{findings_};
    PacketBudgetChecker packet_budgets_{findings_};
    PlainTextChecker plain_texts_{findings_};
    BroadcastLimitChecker broadcast_limits_{findings_};
    BoundsChecker bounds_{findings_};
    StreamChecker streams_{findings_};
    ProbeRateChecker probe_rates_{findings_};
    CorrectionChecker corrections_{findings_};
    DirectAnswerChecker direct_answers_{findings_};
};

}  // namespace memberlist::sim
