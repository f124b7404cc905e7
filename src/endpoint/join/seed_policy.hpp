// SeedPolicy: decides when a node joins its seeds in the background, and whether it founds a
// cluster. It holds all that outlives a join, and knows no streams. Go has no counterpart; its
// users write a loop around Join themselves. Not thread-safe.
//
// When to join ("healing" is the search for lost members, which Config::heal_interval turns on):
// - A node that is alone, or that was refused, tries its seeds until one accepts it. With healing,
//   it also tries the host names through which the application has joined before. The pauses grow
//   from one second to half a minute. One attempt begins when `founding_delay` ends.
// - A node that has peers tests from time to time whether a configured seed leads to a node that
//   does not list it, and joins that node. Groups that started apart, because each found other
//   addresses under the same host name, thus become one cluster. The pauses between these rejoins
//   double until they reach `seed_rejoin_interval`.
// - Without that interval and without healing, all this ends for good once a seed is reached, as
//   `retry_join` does in Serf and Consul.
// No join begins after a leave, or while another join is running. Host names are looked up anew
// each time. Each pause varies by a quarter, so that nodes that started together do not dial
// together.
//
// Who founds a cluster: a node that nobody has ever accepted, when a join of the kind `alone` fails
// without being canceled, and
// - all its seeds lead to the node itself, whatever `founding_delay` says; or
// - one address leads to the node itself, and every other address has been dialed in vain by a join
//   that began after `founding_delay`. A host name that does not resolve is no obstacle.
// decide_ready() can still hold such a founder back, because of the ways in which seeds have
// failed.
#pragma once

#include "core/swim.hpp"
#include "endpoint/endpoint_config.hpp"
#include "endpoint/join/running_join.hpp"
#include "endpoint/seed.hpp"

namespace memberlist::endpoint {

enum class JoinKind : std::uint8_t {
    /// The application has asked for the join. It tries every address, and ends with a Finish.
    requested,
    /// A join in the background, because we have no peers or the seeds have not accepted us. It
    /// dials no further address after its first success, and ends with the event SeedsTried.
    alone,
    /// A join in the background, although we have peers (Config::seed_rejoin_interval). It tries
    /// one address at a time, and ends with SeedsTried only if it has joined a stranger.
    seed_rejoin,
};

// Why a join is started.
struct JoinPlan {
    JoinKind kind = JoinKind::requested;
    std::vector<std::string> seeds{};
    OpId operation{};        ///< For `requested`: the operation that ends with the join.
    bool had_peers = false;  ///< For `requested`: whether we already were in a cluster.
    std::optional<TimePoint> deadline{};
    /// For `seed_rejoin`: a random number that selects the address to try.
    std::uint64_t turn = 0;
    /// Called after each joined address, with a summary in which all that is open has timed out.
    std::function<void(JoinSummary)> on_progress{};
    /// For `alone`: the join begins before Config::founding_delay has passed.
    bool delays_founding = false;
    /// For `alone`: the seeds may be starting or stopping together with this node.
    bool expects_closed_ports = false;
};

class SeedPolicy {
public:
    // `config` and `swim` outlive this object.
    SeedPolicy(const EndpointConfig& config, core::Swim& swim, Rng rng);

    // --- when to join ---
    void start(TimePoint now);
    void on_event(const Event& event);
    std::optional<TimePoint> next_deadline() const;
    // Returns the join to begin now, if one is due. `status` includes what running joins have
    // shown, `is_joining` says whether there are any, and `verdict` is the latest decide_ready().
    std::optional<JoinPlan> on_deadline(TimePoint now, SeedStatus status, bool is_joining,
                                        ReadyVerdict verdict);

    // --- what joins report ---
    // `address` has led to a member, or to a node that lists us.
    void on_reached(JoinKind kind, const RunningJoin& join, const SocketAddress& address);
    // Sets whether the latest join is a futile seed_rejoin: one whose node already listed us, or
    // must not be joined. After such a rejoin, the members take turns with further ones.
    void set_rejoin_futile(bool is_futile) { was_rejoin_futile_ = is_futile; }
    void on_join_over(JoinId id, const JoinPlan& plan, const RunningJoin& join, bool is_canceled);

    // --- what a join of this kind should do ---
    // The rank of `address` in the queue. Hosts that are down can take up all the time of a join,
    // so the addresses whose last failure lies furthest back come first.
    JoinId rank(JoinKind kind, const SocketAddress& address) const;
    // Whether a join in the background has to look first: `address` may be in another cluster now.
    bool needs_look(const SocketAddress& address) const { return swim_.reconnector().needs_look(address); }
    // Whether to dial an address again that has led back to us. Only a would-be founder needs that.
    bool may_redial(JoinKind kind) const { return kind == JoinKind::alone && status_ < SeedStatus::founder; }

    // --- what the joins that are over have shown ---
    // Fills in the status, and how the seeds turned away the last join of the kind `alone`.
    ReadyFacts ready_facts() const;
    bool was_rejoin_futile() const { return was_rejoin_futile_; }
    SeedMemory& memory() { return memory_; }

private:
    // Whether we also join the host names that the application has joined.
    bool retries_for_application() const { return config_.swim.heal_interval > Duration::zero(); }
    bool joins_only_once() const {
        return config_.seed_rejoin_interval == Duration{} && !retries_for_application();
    }
    JoinPlan join_because_alone(TimePoint now);
    std::optional<JoinPlan> rejoin_seeds(TimePoint now);
    bool may_found_after(JoinId id, const RunningJoin& join);

    const EndpointConfig& config_;
    core::Swim& swim_;
    Rng rng_;
    SeedMemory memory_;
    std::optional<TimePoint> next_;             // when to decide again; absent: never
    TimePoint alone_since_;                     // our first attempt since we last had peers
    std::size_t attempts_ = 0;                  // how many attempts have lengthened the pause
    std::optional<TimePoint> seed_rejoin_due_;  // present only while we have peers
    bool has_reached_a_host_name_ = false;
    // The Reconnector wants another look at a seed whose node had only just started at the first.
    bool is_second_look_due_ = false;
    bool was_rejoin_futile_ = false;
    SeedStatus status_ = SeedStatus::untried;  // never `doubted`, which ready_facts() derives
    // A node has refused us, and none has accepted us since. We may have peers nevertheless,
    // because a node tells us its members before it refuses us.
    bool is_refused_ = false;
    SeedRejections rejections_;
    // For each address, the last join of the kind `alone` that dialed it in vain.
    std::map<SocketAddress, JoinId> failed_in_;
    JoinId last_delayed_{};  // the last join with JoinPlan::delays_founding
};

}  // namespace memberlist::endpoint
