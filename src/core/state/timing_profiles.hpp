// The timings of Go's three profiles (Go: config.go DefaultLANConfig, DefaultWANConfig,
// DefaultLocalConfig). The LAN profile is what a default-constructed Config holds. Our own presets
// are here too, so that the simulator can use them.
#pragma once

#include <chrono>

#include "memberlist/config.hpp"

namespace memberlist::core {

// These functions expect LAN timings and change only what differs from them.

inline void use_wan_timing(Config& config) {
    using namespace std::chrono_literals;
    config.suspicion_mult = 6;
    config.push_pull_interval = 60s;
    config.probe_interval = 5s;
    config.probe_timeout = 3s;
    config.gossip_interval = 500ms;
    config.gossip_nodes = 4;
    config.gossip_to_the_dead_time = 60s;
}

inline void use_local_timing(Config& config) {
    using namespace std::chrono_literals;
    config.indirect_checks = 1;
    config.retransmit_mult = 2;
    config.suspicion_mult = 3;
    config.push_pull_interval = 15s;
    config.probe_timeout = 200ms;
    config.gossip_interval = 100ms;
    config.gossip_to_the_dead_time = 15s;
}

// Switches `config` to our fast preset. With timings this fast, Go would declare healthy members
// dead. docs/differences-from-go.md says why we do not.
inline void use_fast_timing(Config& config) {
    using namespace std::chrono_literals;
    config.probe_interval = 200ms;
    config.probe_timeout = 100ms;
    config.gossip_interval = 50ms;
    // At this pace, even a short partition leaves stale dead messages behind.
    config.doubt_early_verdicts = true;
}

inline void use_own_cluster(Config& config) {
    config.has_own_key = config.require_label = config.doubt_early_verdicts = true;
    // Without a reclaim time, a crashed member that returns at a new address stays out until its
    // old record is forgotten.
    if (config.dead_node_reclaim_time == Duration::zero())
        config.dead_node_reclaim_time = std::chrono::seconds(1);
}

}  // namespace memberlist::core
