// Stats: counters and gauges of a node, from Memberlist::stats().
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "memberlist/time.hpp"

namespace memberlist {

// The number of drops for one reason.
struct DropCount {
    /// The name of an Errc, such as "decrypt_failed" or "label_mismatch".
    std::string reason;
    std::uint64_t count = 0;  ///< Drops since the start.
};

// The number of accusations (suspect and dead messages) by one node.
struct AccuserCount {
    std::string name;         ///< The name of a member, or "unknown".
    std::uint64_t count = 0;  ///< Accusations since the start.
};

// The counters and gauges of one open table (table.hpp).
struct TableStats {
    std::string name;                   ///< As given to Memberlist::table().
    std::uint64_t entries = 0;          ///< See TableSnapshot::size().
    std::uint64_t bytes = 0;            ///< See TableSnapshot::stored_bytes().
    std::uint64_t omitted_members = 0;  ///< See TableSnapshot::omitted_members().
    /// Requests for missing entries that got no answer, since the table was opened.
    std::uint64_t failed_pulls = 0;
    bool is_caught_up = false;  ///< See Table::is_caught_up().
};

// A snapshot of a node's counters and gauges. Its size is bounded. Counters never decrease, so
// two snapshots may be subtracted.
struct Stats {
    // --- the cluster as we see it ---
    /// Members that are alive and not suspected, including ourselves.
    std::size_t alive = 0;
    std::size_t suspect = 0;  ///< Suspected members, including unreachable ones.
    /// Members whose suspicion timeout has expired (Config::unreachable_first).
    std::size_t unreachable = 0;
    /// Failed nodes that have not been forgotten yet.
    std::size_t dead = 0;
    /// Nodes that left and have not been forgotten yet.
    std::size_t left = 0;
    /// Failed nodes that partition healing still tries to reach (Config::heal_retention).
    std::size_t lost = 0;
    /// How unhealthy this node believes itself to be; 0 is healthy. Go: GetHealthScore.
    std::uint32_t health_score = 0;
    std::size_t queued_broadcasts = 0;  ///< Queued gossip, without the application's own.
    /// Age of the oldest queued broadcast; zero if the queue is empty.
    Duration oldest_broadcast_age{};
    /// Queued broadcasts on topics (Memberlist::broadcast()), our own and those passed on.
    std::size_t queued_topic_broadcasts = 0;

    // --- the protocol, since the start ---
    std::uint64_t probes = 0;         ///< Probes begun.
    std::uint64_t probes_failed = 0;  ///< Probes that ended without an answer.
    /// Probes whose interval was stretched because this node doubts its own health.
    std::uint64_t degraded_probes = 0;
    /// Suspicions that expired with too few confirmations to shorten the timeout to its minimum.
    std::uint64_t degraded_timeouts = 0;
    /// Alive messages accepted.
    std::uint64_t alive_messages = 0;
    std::uint64_t suspect_messages = 0;  ///< Suspect messages accepted.
    std::uint64_t dead_messages = 0;     ///< Dead messages accepted, including leaves.
    std::uint64_t refutations = 0;       ///< Accusations against this node that it refuted.
    /// Messages that claimed a member's name for another address. For each member, at most one
    /// NameConflict is reported every 30 seconds.
    std::uint64_t name_conflicts = 0;
    /// Messages sent directly to a member because its view is out of date. Each tells the member
    /// one of three things: that we list it as dead or left, that a node which it lists as suspect
    /// has left, or that other nodes disagree about the member's own data.
    std::uint64_t corrections = 0;
    /// Attempts to reach a lost member (Config::heal_interval).
    std::uint64_t heal_attempts = 0;
    /// Broadcasts displaced from the full queue.
    std::uint64_t broadcasts_dropped = 0;
    /// The nodes that most often accused another node of having failed. This node may be among the
    /// accusers and the accused. Accusations that we neither believed nor refuted are not counted.
    /// A node that accuses all others is probably unhealthy itself. At most 64 entries: if there
    /// are more accusers, those with the fewest accusations are omitted, and a count may be too
    /// high by up to 1/64 of all accusations.
    std::vector<AccuserCount> top_accusers;
    /// Push/pulls merged.
    std::uint64_t states_merged = 0;
    /// Push/pulls that checked after a join whether the seed has accepted us as a member, because
    /// no packet had shown that it has.
    std::uint64_t join_checks = 0;

    // --- the application, since the start ---
    /// Number of events reported, which is also the number of the latest one.
    std::uint64_t events = 0;
    /// Events dropped because an EventStream was not read fast enough; all streams together.
    std::uint64_t events_dropped = 0;
    /// Replies, requests and messages of Memberlist::post() that this node queued for sending and
    /// later gave up on. They may have arrived nevertheless.
    std::uint64_t posts_failed = 0;

    /// Broadcasts on topics that were not passed on, or were passed on fewer than three times,
    /// because the queue was full (Config::limits.broadcasts) or because they are too large for our
    /// packets (Config::udp_buffer_size). Also counts this node's own broadcasts that were still
    /// unsent when it left or was shut down.
    std::uint64_t topic_broadcasts_dropped = 0;
    /// User messages queued for relaying (Config::relay), each counted once.
    std::uint64_t relayed_messages = 0;
    /// User messages that were not relayed, or fewer times than intended, because of
    /// Config::limits.broadcasts, because they waited too long, or because they are too large for
    /// our packets. A message that was not queued may count each time it arrives.
    std::uint64_t relayed_messages_dropped = 0;

    // --- the network, since the start ---
    /// Datagrams received from the socket or from Config::transport, including dropped ones.
    std::uint64_t datagrams_received = 0;
    std::uint64_t datagrams_sent = 0;  ///< Datagrams accepted by the system or Config::transport.
    /// Datagrams not sent because the system's buffer was full or they were too large for the path.
    /// Includes those for which Config::transport reported one of these two errors.
    std::uint64_t datagrams_dropped = 0;
    std::uint64_t streams_accepted = 0;  ///< Streams that others opened.
    std::uint64_t streams_dialed = 0;    ///< Streams dialed, including failed attempts.
    /// User messages that arrived in packets and over streams.
    std::uint64_t user_messages_received = 0;
    /// User messages that we began to send to a single node; refused ones do not count. Gossiped
    /// ones are counted only as datagrams.
    std::uint64_t user_messages_sent = 0;
    /// Packets and messages on streams that this node has encrypted. Each uses up a random nonce,
    /// and a key is good for 2^32 of them in the whole cluster.
    std::uint64_t encryptions = 0;
    /// What was dropped, counted by reason; reasons that did not occur are absent. Includes
    /// incoming datagrams, streams and messages, and outgoing messages that turned out to be too
    /// large or could not be encrypted.
    std::vector<DropCount> drops;

    // --- requests: since the start, unless they say "now" ---
    /// Requests that we have made, except those that this node refused to send.
    std::uint64_t requests = 0;
    std::uint64_t requests_failed = 0;  ///< Our requests that ended without a reply.
    /// Our requests that were repeated on a connection, because no reply came soon.
    std::uint64_t requests_repeated = 0;
    std::uint64_t requests_open = 0;  ///< Our requests that are waiting for their replies now.
    /// Requests of others that wait for their handlers or for our answers now.
    std::uint64_t requests_unanswered = 0;
    /// Requests of others that were not handled, because this node was overloaded or leaving.
    std::uint64_t requests_refused = 0;
    /// Requests of others whose timeouts ended before we had answered.
    std::uint64_t requests_expired = 0;

    // --- tables ---
    /// The open tables. At most 256 are listed by name. Any further tables are added up in one
    /// entry with an empty name, whose `is_caught_up` is true if all of those tables are caught up.
    std::vector<TableStats> tables{};
};

}  // namespace memberlist
