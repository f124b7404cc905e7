// UpperLayer: how Serf sits on a node. It sets a policy, and shares the core's reconnector
// (core/sync/reconnector.hpp). The core decides who has answered and when to dial; Serf decides
// whom it still misses.
//
// Not a public interface. The functions are exported only because Serf is a library of its own.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/function_ref.hpp"
#include "memberlist/address.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/completion.hpp"
#include "memberlist/export.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

class Memberlist;
class Metrics;

// The calls that the core makes to the layer above it. The default implementations suit a node
// without such a layer. The rules for a Delegate's functions apply to these, too.
struct UpperLayer {
    virtual ~UpperLayer() = default;

    // The member itself has answered us at `address`. Its join event may be reported only later.
    virtual void on_answered(std::string_view /*name*/, const SocketAddress& /*address*/) {}
    // Each PreviousMember has been found, or tried once. Called at most once.
    virtual void on_previous_tried() {}
    // Whether this member must not be dialed any more.
    virtual bool has_given_up(std::string_view /*name*/) { return false; }
    // Whether the peer whose push/pull carried `state` remembers a member of our name.
    virtual bool is_remembered_in(BytesView /*state*/) { return false; }
    // Whether our state is worth a stream when we leave (Config::leave_hands_over_state). With
    // nullopt, any state is handed over.
    virtual std::optional<bool> has_state_to_hand_over() { return std::nullopt; }
};

// The rules of the core that a layer may change. The defaults are the rules of a node without a
// layer.
struct LayerPolicy {
    /// Gossip also sends each user message to our successor in a fixed ring of the members
    /// (core/state/successor.hpp), because nothing else would repair the loss of such a message.
    bool user_messages_follow_ring = true;
    /// After we have refuted a suspicion about us, start a push/pull: being suspected shows that we
    /// may have missed messages.
    bool syncs_after_refutation = false;
    /// The pauses between dials grow with the time for which a member has been lost.
    bool reconnects_back_off = true;
    /// The core counts lost members in Stats::lost, and forgets them after Config::heal_retention.
    /// Otherwise, they stay until UpperLayer::has_given_up().
    bool core_owns_lost_members = true;
    /// The layer's push/pull state tells who has left, and who has merely failed. So we send our
    /// state with our leave, and the layer gets a peer's state before it hears of the members in
    /// the same push/pull.
    bool state_explains_leaves = false;
    /// User messages may wait for a slow application while member events overtake them. Turn this
    /// off if a message explains such an event, as Serf's leave explains a NodeLeft.
    bool user_messages_may_wait = true;
};

// Serf repairs lost messages in push/pulls, and has its own list and timeout of failed members.
inline constexpr LayerPolicy serf_policy{.user_messages_follow_ring = false,
                                         .syncs_after_refutation = true,
                                         .reconnects_back_off = false,
                                         .core_owns_lost_members = false,
                                         .state_explains_leaves = true,
                                         .user_messages_may_wait = false};

// How far the layer's state has come in a round of start_sharing().
struct Reach {
    std::size_t reached = 0;  ///< The members that have merged it.
    std::size_t missed = 0;   ///< All other members, also those that were not asked.

    bool is_half() const { return reached >= missed; }
};

// A member that this node knew before its restart.
struct PreviousMember {
    std::string name;
    SocketAddress address;
    bool has_answered = false;
    bool has_failed = false;
};

struct LayerConfig {
    UpperLayer* layer = nullptr;  ///< Lives until the node has stopped.
    LayerPolicy policy{};
    Duration reconnect_interval{};         ///< Replaces Config::heal_interval, which must be zero.
    std::vector<PreviousMember> previous;  ///< In the order in which to dial them.
    bool has_seeds = false;
    /// With a key or a label, join whoever answers at a failed member's address.
    bool trusts_failed_addresses = false;
    /// The node's context is being destroyed. The layer must release the application's functions
    /// without calling them.
    std::function<void()> on_abandoned{};
    /// Called on the node's thread after its last event, before a shutdown() returns.
    std::function<void()> on_stopped{};
};

// Call it at most once. Does not block.
MEMBERLIST_API void attach_layer(const Memberlist& node, LayerConfig config);

// Gives the layer's state to up to `members_max` members (core/sync/state_sharing.hpp), and merges
// theirs. Calls `done` within `timeout`, unless the node stops first. Does not block.
MEMBERLIST_API void start_sharing(const Memberlist& node, Duration timeout, std::size_t members_max,
                                  std::function<void(Reach)> done);

// Special times for a TurnTaker's next call: "at once" and "never". They compare as the earliest
// and the latest time, so that the time of the next call is simply the minimum of all deadlines.
inline constexpr TimePoint turn_at_once = TimePoint::min();
inline constexpr TimePoint no_turn = TimePoint::max();

// A part of a node that works in turns, between the node's other work.
struct TurnTaker {
    /// Runs on the node's thread, and returns when the next turn is due.
    std::function<TimePoint()> take_turn;
    /// Called if the node has stopped while a call of `take_turn` was due or planned. May be called
    /// twice, on any thread.
    std::function<void()> on_stopped = [] {};
};

// The handle with which a TurnTaker asks for its next turn. Thread-safe.
struct Turns {
    virtual ~Turns() = default;

    // Schedules a turn for no later than `due`, which may be `turn_at_once` or `no_turn`. With a
    // node that has stopped, it may call TurnTaker::on_stopped.
    virtual void wake_at(TimePoint due) = 0;
};

// Lets `taker` take turns on the node's thread. The result must not be used after the last handle
// of `node` is gone.
MEMBERLIST_API std::shared_ptr<Turns> schedule_turns(const Memberlist& node, TurnTaker taker);

// Memberlist::block_on() for an operation with a timeout, which `start` returns. If the node stands
// still, the call ends with `timed_out` (api/blocking_calls.hpp). The completion is then called
// later or never, so the operation must not refer to the caller's stack.
MEMBERLIST_API Result<void> block_with_timeout(const Memberlist& node,
                                               FunctionRef<Duration(Completion<>)> start);

// How long the end of a node's last handle waits for what the application has sent.
inline constexpr Duration destructor_patience = std::chrono::seconds(2);

// For a node that is about to stop: opens an operation as open_operation() does, and waits for it
// for up to `patience`. Fails at once if nothing could run the node meanwhile.
MEMBERLIST_API Result<void> wait_before_stop(const Memberlist& node, Duration patience,
                                             std::function<void(OpId)> start);

// Whether the node runs on virtual time, where no other thread may take part.
MEMBERLIST_API bool is_in_test_network(const Memberlist& node);

// Whether a fork has left the node's thread in the parent.
MEMBERLIST_API bool is_left_behind(const Memberlist& node);
// Like is_left_behind(), but returns an error for the application. The first such error is also
// written to standard error.
MEMBERLIST_API Result<void> check_process(const Memberlist& node);

// Calls `report` on the node's thread, where a MetricsSink expects its calls, unless the node has
// stopped. Does not block.
MEMBERLIST_API void report_metrics(const Memberlist& node, std::function<void(const Metrics&)> report);

}  // namespace memberlist
