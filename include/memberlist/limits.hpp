// NodeLimits: bounds on what other nodes can make a node store. Set them in Config::limits.
//
// Go has hardly any such limits. The ranges in the comments are the ones that Config::validate()
// enforces.
//
// With the default limits, a node under attack can need all of the following memory at once. The
// figures count contents. Bookkeeping comes on top, such as nearly 300 bytes for each outgoing
// message.
//
// - the buffers of all streams: `held_bytes` (256 MiB), or twice that while they grow
// - spare buffers: 16 MiB
// - each stream whose message waits to be unpacked: another 0.5 MiB
// - the system's socket buffers for streams that wait unread: about `held_bytes`
// - the node's buffers for streams that wait unread, only with a `Transport`: half of `held_bytes`
// - the message being unpacked, after decryption: 20 MiB
// - the message being unpacked, after decompression: 40 MiB
// - a ping, ack or error, after decompression: 1 MiB
// - the decoded members of a push/pull: 1,048,576 members, of over 100 bytes each
// - a second message being unpacked, from a stream that this node has dialed: as much as the first
//   message
// - the member table: `members_bytes` (16 MiB), or about twice that with bookkeeping
// - the remembered keys of broadcasts: 64 MiB, in 65,536 keys
// - the record of which broadcasts have arrived, for each sender: 150 bytes, or 32 KiB if many are
//   missing
// - answered requests, which a node with a request handler remembers to recognize repeats: 32 MiB
// - queued outgoing messages that fit a packet: 20 MiB, in 81,920 messages
// - queued outgoing messages that need a stream: 1.25 times `held_bytes`
// - large messages that are arriving in pieces: 1.25 times `held_bytes`
// - the payloads of received messages that wait for their handlers: 1.25 times `held_bytes`, in
//   81,920 messages
// - messages whose sender is not a member yet: 4 MiB
// - the entries of each replicated table that this node has opened: `TableLimits::total_bytes` (256
//   MiB)
// - a table's records of erased keys, for each member: an eighth of that member's entries, or 4 KiB
//   if that is more
// - each queue for gossip (news of members, broadcasts, this node's waiting broadcasts, and relayed
//   messages): 2 MiB, in 65,536 messages
// - each `EventStream`: 64 MiB, or one larger event
//
// Three of these bounds reserve their last fifth: those for outgoing messages, for messages that
// arrive in pieces, and for messages that wait for handlers. Only peers that use little of the
// bound get that fifth, so that one peer cannot block the others.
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
    ///
    /// As many of this node's own broadcasts, but at least 1024, may wait to enter the queue for
    /// topics; beyond that, Memberlist::broadcast() fails. This number also limits how many
    /// broadcast keys are remembered (the `key` of broadcast()). Relayed messages (Config::relay)
    /// have a third such queue, and this many of them are remembered; beyond that, new ones are not
    /// relayed.
    std::size_t broadcasts = 65'536;
    /// Pings in flight on behalf of other members; 1 to 1048576.
    std::size_t relays = 4'096;
    /// Accepted streams open at a time; 1 to 65535. The default grows by one for each member beyond
    /// 128, until there are as many members as the node may keep connections (docs/guarantees.md).
    /// If you set another value, it stays fixed. Without a Config::transport, the limit is capped
    /// at half of the soft limit on open file descriptors (RLIMIT_NOFILE) when the node is created.
    /// If that lowers it, the next two limits shrink in proportion. Go limits only push/pulls.
    ///
    /// At the limit, a new stream replaces the oldest idle stream if that has been open for a
    /// second. Otherwise the new stream waits unread, or may be refused if it has sent nothing. One
    /// stream may wait for each 128 KiB of `held_bytes`, as long as all incoming streams take at
    /// most half of the descriptors. If more arrive, the newest stream of the address with the most
    /// waiting streams is closed.
    ///
    /// A stream that makes progress, or whose push/pull is being answered, is not closed to make
    /// room, but can still time out. A member's kept connection may be closed at any time; the
    /// member then dials again, and repeats what was not confirmed.
    std::size_t accepted_streams = 256;
    /// Accepted streams from one source at a time; 1 to 65535. A source is an IPv4 address or an
    /// IPv6 /64 network. At the limit, the rule for `accepted_streams` applies among the source's
    /// streams, but only once none of them makes progress. In a /64 network, the address with the
    /// most streams gives up its oldest one.
    ///
    /// As long as this limit is below `accepted_streams`, no single source can shut out the
    /// others. Nodes that share an address (one host, NAT) share this limit. Go: no limit.
    std::size_t accepted_streams_per_source = 64;
    /// Accepted streams with a push/pull in progress, until the answer is written; 1 to 65535.
    /// At the limit, a new push/pull replaces one whose request has stalled for a second, or else
    /// is refused, as in Go. A small request occupies one of these slots only when its answer
    /// begins.
    std::size_t push_pulls = 128;
    /// Bytes that all streams together have received but not processed, or written but not sent; 1
    /// MiB to 64 GiB. Above this limit, an accepted stream is closed. That stream is chosen in
    /// three steps: first the source that holds the most bytes, then the address of that source
    /// that holds the most, then the largest stream of that address. Above half of this limit, the
    /// large messages of one address are read one after the other.
    ///
    /// Other bounds derive from this limit. An eighth as much may be used to remember answered
    /// requests, so that their repeats are recognized. Received messages on topics may hold 1.25
    /// times this limit while they arrive in pieces, and as much again while they wait for their
    /// handlers. User messages from streams may hold as much as this limit while they wait for
    /// Config::on_event.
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
    /// With this limit, a node without a Config::first_incarnation starts at 1, because the clock
    /// would take it too far ahead of its previous process. A restarted member can still be shut
    /// out until the others have forgotten that process. If its incarnation is too far above the
    /// one they know, they ignore the member. If it is too far below, as at its first start with
    /// this limit, the member ignores what they say about its previous process, and so never learns
    /// which incarnation it has to exceed.
    std::uint32_t incarnation_jump = 0;
    /// The largest packet that a Config::transport may deliver; 65535 to 32 MiB. A compressed
    /// packet may expand to this size, or to 256 KiB if that is more. Above 65535, Config::relay
    /// also passes on messages that fit no gossip packet, each in a packet of its own.
    std::size_t packet_bytes = 65'535;
    /// How many of our requests may wait for a reply (Memberlist::request()); 1 to 1048576. The
    /// same number limits the requests, replies and messages of Memberlist::post() that are queued
    /// for streams or being sent on them; together these may hold at most `held_bytes`. Messages
    /// that fit a packet have a limit of their own: 65536 messages and 16 MiB. Further calls fail
    /// with `limit_exceeded`. So that one slow member does not block the others, messages to
    /// members with short queues may exceed these limits by a quarter.
    std::size_t open_calls = 4'096;
    /// Bytes of the application's state in a push/pull that we receive; 1 MiB to 1 GiB. Keep
    /// `held_bytes` above twice this value. An encrypted push/pull has at most 20 MiB in any case.
    /// Go's limit is 20 MiB, but Alertmanager uses a release of Go's memberlist that has no limit.
    std::size_t state_bytes = 32 * 1024 * 1024;
};

}  // namespace memberlist
