// Network: decides whether and when a simulated packet arrives. It keeps the state of links and
// partitions, and moves no bytes itself.
//
// Lookups are by host, so the cost of a packet does not depend on the number of hosts. Every lost
// packet is counted with the reason. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/rng.hpp"
#include "frame/packet_budget.hpp"
#include "testing/world/event_queue.hpp"

namespace memberlist::sim {

using namespace std::chrono_literals;

// The quality of one direction of a simulated link. Probabilities are in millionths (ppm).
struct LinkProfile {
    Duration delay = 1ms;
    Duration jitter{};  ///< Extra delay, evenly distributed from 0; packets may overtake others.
    std::uint32_t loss_ppm = 0;
    std::uint32_t duplicate_ppm = 0;
    /// The share of packets that are delayed by another `reorder_by`.
    std::uint32_t reorder_ppm = 0;
    Duration reorder_by = 20ms;
    std::uint64_t bytes_per_second = 0;  ///< The bandwidth for packets; 0 for no limit.
    Duration queue_max = 500ms;          ///< Packets that would wait longer for bandwidth are lost.
    /// Whether the receiver answers packets with "port unreachable", as a closed port does.
    bool rejects_packets = false;
    /// Larger packets are lost.
    std::size_t mtu = frame::PacketBudget::datagram_bytes_max;

    // The remaining fields apply to streams (simulated TCP connections).
    std::size_t piece_max = 16'384;  ///< Bytes arrive in pieces of 1 to `piece_max` bytes.
    /// The share of dials that are lost. A lost dial is repeated, at first after a second.
    std::uint32_t dial_loss_ppm = 0;
    /// The share of a stream's pieces that are lost. A lost piece is sent again, at first after 200
    /// ms.
    std::uint32_t piece_loss_ppm = 0;
    /// The chance, for each piece of a stream, that the connection is reset.
    std::uint32_t reset_ppm = 0;
    std::uint32_t dial_refused_ppm = 0;
    std::uint32_t dial_hangs_ppm = 0;
    /// The bandwidth that all streams on the link share; 0 for no limit. Packets do not wait behind
    /// stream data, as with fair queuing.
    std::uint64_t stream_bytes_per_second = 0;
    /// If set, all senders to a host share `stream_bytes_per_second`, as if the host were behind
    /// one slow line.
    bool is_limited_at_receiver = false;
};

struct NetworkCounters {
    std::uint64_t packets = 0;
    std::uint64_t delivered = 0;
    std::uint64_t lost = 0;         ///< Lost at random, or by lose_packets_of().
    std::uint64_t blocked = 0;      ///< Stopped by a partition, or a blocked host or link.
    std::uint64_t too_large = 0;    ///< Lost because they exceeded the MTU.
    std::uint64_t overflowed = 0;   ///< A link or the socket buffer of a paused host was full.
    std::uint64_t no_receiver = 0;  ///< No process ran at the destination.
    std::uint64_t duplicated = 0;
    std::uint64_t reordered = 0;
    std::uint64_t drops() const { return lost + blocked + too_large + overflowed; }
};

class Network {
public:
    void add_host() { hosts_.emplace_back(); }

    // The profile of all links between hosts in the same zone. All hosts start in zone 0.
    LinkProfile& profile() { return profile_; }
    LinkProfile& profile_between_zones() { return between_zones_; }
    void put_in_zone(HostId host, std::uint32_t zone) { at(host).zone = zone; }
    const LinkProfile& profile(HostId from, HostId to) const;
    // Gives one direction of one link a profile of its own. With nullopt, the link returns to the
    // common profile for links within a zone, or between zones.
    void set_link(HostId from, HostId to, const std::optional<LinkProfile>& profile) {
        links_[{from, to}].profile = profile;
    }

    // Puts a host on one side of a network partition. Hosts on different sides cannot reach each
    // other. All hosts start on side 0.
    void put_on_side(HostId host, int side) { at(host).side = side; }
    // Lets traffic pass from side `from` to side `to`, in this direction only.
    void let_through(int from, int to, bool open);
    // Blocks are counted: a host that was blocked twice has to be unblocked twice.
    void block_inbound(HostId host, bool block) { count(at(host).inbound_blocks, block); }
    void block_outbound(HostId host, bool block) { count(at(host).outbound_blocks, block); }
    void block_link(HostId from, HostId to, bool block);
    // Loses packets from and to the host. Streams still work.
    void lose_packets_of(HostId host, bool lose) { at(host).loses_packets = lose; }

    // Ends all partitions and blocks, and removes the profiles of single links. Hosts stay in their
    // zones.
    void heal();

    // Whether traffic from one host to the other passes now.
    bool passes(HostId from, HostId to) const;

    // The times at which a packet arrives: none if it is lost, two if it is duplicated.
    struct Arrivals {
        std::optional<TimePoint> first;
        std::optional<TimePoint> second;
    };
    Arrivals send_packet(TimePoint now, HostId from, HostId to, std::size_t bytes, Rng& rng);
    // Draws the travel time of one piece of a stream's data.
    Duration latency(HostId from, HostId to, Rng& rng) const;
    // Charges `bytes` of stream data against the link's bandwidth. Returns the earliest time at
    // which the next piece of that stream may arrive.
    TimePoint charge_piece(TimePoint now, HostId from, HostId to, std::size_t bytes);

    NetworkCounters& counters() { return counters_; }
    const NetworkCounters& counters() const { return counters_; }

private:
    struct HostState {
        std::uint32_t zone = 0;
        int side = 0;
        int inbound_blocks = 0;
        int outbound_blocks = 0;
        bool loses_packets = false;
    };
    struct Link {
        std::optional<LinkProfile> profile;
        int blocks = 0;
        TimePoint free_at{};  // when the last queued packet will have left
        TimePoint free_for_streams_at{};
    };
    using Pair = std::pair<HostId, HostId>;

    // Adds or removes one block. The count never drops below zero, because heal() may already have
    // removed the block that the caller wants to remove.
    static void count(int& blocks, bool block) { blocks = block ? blocks + 1 : std::max(0, blocks - 1); }

    HostState& at(HostId host) { return hosts_[static_cast<std::size_t>(host)]; }
    const HostState& at(HostId host) const { return hosts_[static_cast<std::size_t>(host)]; }
    std::optional<Duration> queueing_delay(TimePoint now, const Pair& pair, const LinkProfile& profile,
                                           std::size_t bytes);

    LinkProfile profile_;
    LinkProfile between_zones_;
    std::vector<HostState> hosts_;
    std::map<Pair, Link> links_;  // only links with a profile, a block or a bandwidth limit
    std::set<std::pair<int, int>> open_routes_;
    NetworkCounters counters_;
};

// Returns true with a probability of `ppm` millionths. Draws no random number if `ppm` is zero.
inline bool happens(std::uint32_t ppm, Rng& rng) { return ppm > 0 && rng.below(1'000'000) < ppm; }

}  // namespace memberlist::sim
