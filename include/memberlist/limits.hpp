// NodeLimits: bounds on what other nodes can make a node store. Set them in Config::limits.
//
// Go has hardly any such limits. The ranges in the comments are the ones that Config::validate()
// enforces.
#pragma once

#include <cstddef>
#include <cstdint>

namespace memberlist {

/// Limits on what other nodes can make this node store. Input is checked against them before it
/// is stored. Refused input is counted as `limit_exceeded`, except for broadcasts, which have
/// counters of their own.
struct NodeLimits {
    /// Members in the table, including dead ones and ourselves; 1 to 1048576. The last eighth
    /// is reserved for members that have answered this node; see `members_bytes`.
    std::size_t members = 1'048'576;
    /// Bytes that all members in the table may take up in a push/pull; 64 KiB to 32 MiB.
    /// Together with the Delegate's state, they must fit into one push/pull: peers refuse more
    /// than 20 MiB if the push/pull is encrypted, and more than 40 MiB after decompression. If
    /// they do not fit, no node can join through this one. The last eighth is reserved for
    /// members that have answered this node, so that invented members cannot displace them.
    std::size_t members_bytes = 16 * 1024 * 1024;
    /// Number of queued gossip messages; 1 to 16777216. Their total size is limited to 2 MiB.
    /// When the queue is full, the message that would be sent last is dropped, but never news
    /// about this node. Broadcasts on topics have a queue of their own with the same limits.
    /// As many of our own, but at least 1024, may wait for that queue; then broadcast() refuses.
    /// This number also limits how many broadcast keys are remembered (the `key` of
    /// Memberlist::broadcast()). Relayed messages (Config::relay) have a third such queue, and this
    /// many of them are remembered; beyond that, new ones are not relayed.
    std::size_t broadcasts = 65'536;
    /// Pings in flight on behalf of other members; 1 to 1048576.
    std::size_t relays = 4'096;
    /// Accepted streams open at a time; 1 to 65535. At the limit, a new stream replaces the oldest
    /// idle one if that has been open for a second. Otherwise it waits unread, within the bounds
    /// that docs/guarantees.md states, or is refused. The default grows with a cluster of over 128
    /// members. Without a Config::transport, the limit is capped at half of
    /// the soft limit on open file descriptors (RLIMIT_NOFILE) when the node is created. If that
    /// lowers it, the next two limits shrink in proportion. Go limits only push/pulls.
    std::size_t accepted_streams = 256;
    /// Accepted streams from one source at a time; 1 to 65535. A source is an IPv4 address or
    /// an IPv6 /64 network. At the limit, the same rule applies among the source's streams. In a
    /// /64 network, the address with the most streams gives up its oldest one.
    ///
    /// As long as this limit is below `accepted_streams`, no single source can shut out the
    /// others. Nodes that share an address (one host, NAT) share this limit. Go: no limit.
    std::size_t accepted_streams_per_source = 64;
    /// Accepted streams with a push/pull in progress, until the answer is written; 1 to 65535.
    /// At the limit, a new push/pull replaces the oldest one if that has been open for a
    /// second. One source may have at most a quarter of this number. Go: 128, and further ones
    /// are refused. A small request takes its place only when its answer begins.
    std::size_t push_pulls = 128;
    /// Bytes that all streams together have received but not processed, or written but not
    /// sent; 1 MiB to 64 GiB. Above this limit, an accepted stream is closed. It is chosen in
    /// three steps: first the source that holds the most bytes, then the address of that source
    /// that holds the most, then the largest stream of that address. An eighth as much may be used
    /// to remember answered requests, so that their repeats are recognized. Above half of this
    /// limit, the large messages of one address are read one after the other. Received messages on
    /// topics may hold 1.25 times this limit while they arrive in pieces, and as much again while
    /// they wait for their handlers.
    std::size_t held_bytes = 256 * 1024 * 1024;
    /// Addresses that one join dials at a time; 1 to 256. Go: one.
    std::size_t join_parallel = 8;
    /// The largest accepted jump of a member's incarnation, our own included; 0, or 1024 to
    /// 1073741824. We ignore a message that would raise a known member's incarnation by more.
    /// This keeps a single forged message from pushing it close to the highest number, 2^32-1,
    /// beyond which the member could not refute. Zero: only the fixed limits in docs/security.md
    /// apply. Go: no limit.
    ///
    /// Set it on all nodes or on none, and not in a cluster with Go nodes, which have no such
    /// limit. A node without the limit believes messages that a node with the limit ignores. A
    /// member that ignores an accusation (a suspect or dead message) against itself does not
    /// refute it, so the nodes without the limit consider it dead until they forget it
    /// (`gossip_to_the_dead_time`).
    ///
    /// A restarted member can also be shut out until the others have forgotten its previous
    /// run. If its incarnation is too far above the one they know, they ignore the member. If
    /// it is too far below, the member ignores what they say about its previous run, and so
    /// never learns which incarnation it has to exceed. incarnation_from_clock() counts
    /// seconds, so the new incarnation is too far above the old one if the previous start was
    /// more than `incarnation_jump` seconds ago.
    std::uint32_t incarnation_jump = 0;
    /// The largest packet that a Config::transport may deliver; 65535 to 32 MiB. A compressed
    /// packet may expand to this size, or to 256 KiB if that is more. Above 65535, Config::relay
    /// also passes on messages that fit no gossip packet, each in a packet of its own.
    std::size_t packet_bytes = 65'535;
    /// Our requests that wait for a reply (Memberlist::request()); 1 to 1048576. As many requests,
    /// replies and messages of Memberlist::post() may wait for streams or be on them, with at most
    /// `held_bytes` together. Messages that fit a packet have a limit of their own, 65536 with
    /// 16 MiB. Further calls fail with `limit_exceeded`. So that one slow member does not block the
    /// others, messages to members with short queues may exceed these limits by a quarter.
    std::size_t open_calls = 4'096;
    /// Bytes of the application's state in a push/pull that we receive; 1 MiB to 1 GiB. Keep
    /// `held_bytes` above twice this. An encrypted push/pull has at most 20 MiB in any case. Go:
    /// 20 MiB, but Alertmanager uses a release without a limit.
    std::size_t state_bytes = 32 * 1024 * 1024;
};

}  // namespace memberlist
