// SeedGuard: keeps background joins out of a cluster that has inherited the address of a seed.
//
// A host name, and an IP address that we have never reached, are the operator's word. But once the
// member at a seed's IP address has failed or left, we fetch the table there before we join.
// We join at once if the node there passes the cluster check. We also join if, for `settling_time`,
//   - that node stays alone, as a seed does that has restarted, or
//   - we stay alone, and no member of ours could follow us.
//
// Holds one entry for each configured seed. Go has no counterpart: its users join once. Not
// thread-safe.
#pragma once

#include <map>
#include <optional>

#include "core/sync/cluster_check.hpp"
#include "endpoint/endpoint_config.hpp"

namespace memberlist::endpoint {

class SeedGuard {
public:
    // `config` and `node` outlive this object.
    SeedGuard(const EndpointConfig& config, const core::NodeContext& node);

    // `seed`, which need not be a configured one, has led to a member.
    void on_reached(const std::string& seed);
    void on_event(const Event& event);
    bool has_reached_a_seed() const { return has_reached_a_seed_; }

    bool needs_look(const SocketAddress& address) const;
    // Whether to join the node at which we have looked. Error: `refused_by_policy`.
    Result<void> judge(TimePoint now, const SocketAddress& address, core::LookVerdict verdict,
                       const core::ClusterCheck& check);
    void on_look_failed(const SocketAddress& address) { seeds_.at(address).settled.reset(); }

    // When a seed has settled, and is worth a second look.
    std::optional<TimePoint> second_look() const { return second_look_; }
    // Returns true once when that time has come.
    bool take_second_look(TimePoint now);

private:
    struct History {
        bool is_reached = false;
        bool may_be_reused = false;
        bool is_logged = false;
        std::optional<TimePoint> settled;
    };

    void on_member_gone(const SocketAddress& address);

    const EndpointConfig& config_;
    const core::NodeContext& node_;
    std::map<SocketAddress, History> seeds_;  // those that are IP addresses
    std::optional<TimePoint> second_look_;
    bool has_reached_a_seed_ = false;
};

}  // namespace memberlist::endpoint
