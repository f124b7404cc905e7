// EndpointConfig: holds all settings that an Endpoint is constructed with.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/state/swim_config.hpp"
#include "frame/frame_config.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

struct StreamLimits {
    /// The timeout for the dial, and again for each direction of the exchange (Go: TCPTimeout).
    Duration timeout = std::chrono::seconds(10);
    /// The most accepted streams that are open at a time. At the limit, a new stream replaces the
    /// oldest stream that is not busy (see BackPressure), if that stream has been open for
    /// `accepted_grace`. Otherwise the new stream waits or is refused. Go allows 127 push/pulls.
    std::size_t accepted_max = 256;
    Duration accepted_grace = std::chrono::seconds(1);
    /// How long a kept stream may be silent. When a limit on streams is reached, a kept stream is
    /// closed to make room even if it is younger than `accepted_grace`.
    Duration kept_timeout() const { return std::chrono::minutes(1) + 2 * timeout; }
    /// The most accepted streams of one source (StreamSlots::source_of). At the limit, a stream of
    /// that source's busiest address makes room. While this limit is below `accepted_max`, no
    /// source can shut out the others.
    std::size_t accepted_per_source_max = 64;
    /// The most accepted streams that carry a push/pull at a time. At the limit, the oldest of them
    /// that is not busy makes room, if it has been open for `accepted_grace`. Otherwise the new one
    /// is refused, as in Go (maxPushPullRequests).
    std::size_t push_pulls_max = 128;
    /// The most dialed streams that are open at a time. Further dials fail with `limit_exceeded`.
    std::size_t dialed_max = 256;
    /// `accepted_max` and `dialed_max` leave room for kept connections with this many members.
    static constexpr std::size_t usual_connections = 128;
    /// In a larger cluster, `accepted_max` and `dialed_max` grow by one slot for each further
    /// member, until they have room for connections with this many members.
    std::size_t connections_max = usual_connections;
    /// Whether `accepted_max` grows with the cluster. If not, only `dialed_max` grows.
    bool may_accept_more = false;

    std::size_t added_slots(std::size_t members) const {
        return std::clamp(members, usual_connections, connections_max) - usual_connections;
    }
    std::size_t accepted_max_among(std::size_t members) const {
        return accepted_max + (may_accept_more ? added_slots(members) : 0);
    }
    std::size_t dialed_max_among(std::size_t members) const { return dialed_max + added_slots(members); }

    /// The most bytes that all streams together may hold, either received and not yet a whole
    /// message, or written and not yet read by the peer. Beyond this limit, we close the largest
    /// accepted stream of the source that holds the most.
    std::size_t held_bytes_max = 256 * 1024 * 1024;
    /// The most addresses that one join dials at a time.
    std::size_t join_parallel = 8;
    /// The most addresses that are tried per seed. A name server may return more.
    std::size_t seed_addresses_max = 1024;
    /// The most seeds that are remembered for rejoining. The newest are kept.
    std::size_t seeds_remembered_max = 64;
};

struct EndpointConfig {
    core::SwimConfig swim;
    core::LocalNode local;
    frame::FrameConfig frame;
    StreamLimits streams;
    /// The networks whose packets are read and whose streams are accepted. If absent, all are
    /// allowed.
    std::optional<std::vector<IpNetwork>> allowed_sources;
    /// The seeds that the node joins in the background; see SeedPolicy.
    std::vector<std::string> seeds;
    /// How often a node that has peers checks its seeds for nodes that are not in its member list.
    /// Zero means never.
    Duration seed_rejoin_interval{};
    /// How long a node that is one of its own seeds tries the others before it founds a cluster.
    Duration founding_delay{};
    /// Whether the application has to name each node that it joins, pings or sends to (Go:
    /// RequireNodeNames).
    bool require_node_names = false;
    /// Whether the endpoint's owner serves streams that stay open for many messages (KeptStream).
    /// If not, we close such a stream, as a Go node does.
    bool keeps_streams = false;
    /// If set, the endpoint starts with a WaitUntilReady operation that has this id and no timeout.
    std::optional<OpId> first_wait_until_ready;
};

}  // namespace memberlist::endpoint
