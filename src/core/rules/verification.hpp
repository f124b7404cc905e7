// Verification: pings new members promptly, so that they have answered us before a partition can
// begin. Go has no counterpart.
//
// Partition healing and Serf's reconnect try only members that have answered us, and a new member
// may wait a whole probe round for its first probe. So we send one extra ping
//   - to a node that joins through us, at once. (A seed answers its joiner in the join itself.)
//     The joins connect all nodes, so every partition separates the two ends of some join.
//   - to a sample of the other new members, as soon as the gossip about them is over. A member is
//     pinged by about eight nodes, whatever the size of the cluster. This covers the joins between
//     two Go nodes.
//
// The ping carries no gossip and is not repeated, and silence has no consequence. Bounds: a burst
// of 64 pings, then one per probe interval; the sample leaves half of the burst to joins. Has no
// timer and does not allocate. Not thread-safe.
#pragma once

#include <array>
#include <optional>

#include "core/state/node_context.hpp"

namespace memberlist::core {

class Verification {
public:
    explicit Verification(NodeContext& context) : context_(context), rng_(Rng(context.rng).next()) {}

    // `id` has become a live member, and has not answered us.
    void on_new_member(MemberId id);
    // We have merged the table of a join, and `id` is probably the node at the other end.
    void ping_join_partner(TimePoint now, MemberId id, Effects& out);
    // Pings a sample of the members that are new since the last one, if it is time.
    void ping_sample(TimePoint now, bool is_gossip_spreading, Effects& out);
    bool has_sample() const { return new_members_ > 0; }
    // Returns false if the ack answers none of these pings.
    bool on_ack(TimePoint now, const SocketAddress& from, const wire::Ack& ack);

private:
    static constexpr std::size_t pings_per_member = 8;  // by all nodes together
    static constexpr int burst = 64;

    struct SentPing {
        MemberId member{};
        SocketAddress to;
        TimePoint sent{};
        std::optional<std::uint32_t> seq_no;  // absent once it is answered
    };

    bool is_enabled() const;
    bool is_pingable(TimePoint now, MemberId id) const;
    void ping(TimePoint now, MemberId id, int budget, Effects& out);

    NodeContext& context_;
    Rng rng_;  // of its own, so that a node makes all other choices as it would without us
    std::array<MemberId, pings_per_member> sample_{};
    std::size_t new_members_ = 0;        // of which `sample_` holds a uniform sample
    std::array<SentPing, burst> pings_;  // the latest ones, as a ring
    std::size_t ping_count_ = 0;
    TimePoint refilled_{};  // when the whole burst is available again
};

}  // namespace memberlist::core
