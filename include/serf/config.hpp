// serf::Config: the settings of a Serf node. Start from lan(), wan() or local(), or from
// consul_config() for Consul. Set `node.name`, or, outside Consul, take the host's name with
// memberlist::Config::production(node). Then pass the Config to Serf::create().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "memberlist/callback.hpp"
#include "memberlist/config.hpp"
#include "serf/event.hpp"
#include "serf/event_channel.hpp"

namespace memberlist::serf {

class Serf;

// The settings of a node. A value type; not thread-safe. Go: Config.
struct MEMBERLIST_API Config {
    /// Settings for one data center, with memberlist's Config::lan().
    static Config lan();
    /// Settings across data centers, with memberlist's Config::wan().
    static Config wan();
    /// Settings for a single machine, with memberlist's Config::local().
    static Config local();

    // --- the node ---
    /// The node's name, its addresses, seeds, keys and timing. Serf itself sets `delegate`,
    /// `ping_delegate`, `metadata`, `topics`, `heal_interval` and the delegate versions; leave them
    /// and `relay` as they are. It caps `limits.members_bytes` at 8 MiB minus 64 KiB.
    /// `node.on_event` receives memberlist's own events, such as suspicions, which Serf does not
    /// report. Most of the events that `node.on_event` receives merely carry Serf's own messages.
    ::memberlist::Config node{};
    /// Names and values that all members see. Serf::set_tags() changes them. Together at most 512
    /// bytes on the wire.
    Tags tags{};

    // --- events ---
    /// Receives every event, on the node's thread. Takes `const Event&`, or `Serf&` and `const
    /// Event&`. If it is slow, the events wait for it. But the node answers no ping while a single
    /// call runs, so `events` is for handlers that take seconds. May call the Serf, but not its
    /// blocking functions. shutdown() reports the events that wait, and releases it.
    NodeCallback<Event, Serf> on_event{};
    /// Receives every event from the node's start, before `on_event` does. Keep a copy, and read it
    /// in a loop. A channel serves one node, but stays free if Serf::create() fails. Go: EventCh.
    std::optional<EventChannel> events{};
    /// Whether joining the seeds (`node.seeds`), or being found by a cluster, also reports user
    /// events that were sent before. Serf::join() has a parameter for this. Go: -replay.
    ///
    /// Even without this setting, a node that returns with its snapshot and its name catches up,
    /// unless it had left and does not rejoin. It can miss events: members keep only the latest
    /// 512, and a snapshot has only the time of the newest event that the node had.
    bool replays_events = false;
    /// Collects events for this long and then reports only the last one about each member, and the
    /// last user event of each name. A member that joins and changes its tags gets both events.
    /// Zero: reports each event at once. Go's agent: 3 s.
    Duration coalesce_period{};
    /// If no new event comes for this long, reports the collected ones without waiting for the end
    /// of `coalesce_period`. Go's agent: 1 s.
    Duration quiescent_period = std::chrono::seconds(1);

    // --- the cluster ---
    /// The version of Serf's protocol: 4 or 5. Consul speaks 4, Serf's agents 5. They understand
    /// each other.
    std::uint8_t protocol = 5;
    /// Whether to follow the rules of a Consul client; consul_config() sets it. The node then
    /// refuses members whose tag `dc`, `segment`, `ap` or `fips` differs from the one that it
    /// started with, and members that share an `id`. It passes on, but does not report, events of
    /// `consul event` that are for other nodes or for services that it has not registered.
    /// It compares `dc` only with members whose tag `role` is that of Consul's clients or servers.
    bool is_consul_client = false;
    /// Set it if another cluster that could take over our addresses has the same key and label. The
    /// node then checks whose cluster it finds at a failed member's address, as it always does
    /// without a key or a label (docs/guarantees.md). Otherwise, it joins whoever answers there,
    /// unless that node has another name and only strangers as peers. This setting cannot be
    /// combined with `node.has_own_key`.
    bool shares_key_or_label = false;
    /// Whether to call a vote when another node uses our name, and to stop if we lose.
    /// docs/security.md explains who can abuse this vote. Go: EnableNameConflictResolution.
    bool resolves_name_conflicts = true;

    // --- restarts ---
    /// A file that remembers the members, so that a restarted node finds its cluster without seeds.
    /// Go's agent can read it. A stalled disk holds up only the node's start and its shutdown.
    /// Empty: none. Go: SnapshotPath.
    std::string snapshot{};
    /// Whether a node that left returns to its cluster when it starts again. Go: RejoinAfterLeave.
    bool rejoins_after_leave = false;
    /// Called on the node's thread after another member has changed our keys. Receives all keys,
    /// the primary one first. An error is reported to that member, but does not undo the change.
    /// Without this function and without `keyring_file`, the new keys are lost when the node stops.
    std::function<Result<void>(const std::vector<Bytes>& keys)> save_keys{};
    /// A file that keeps the keys, so that the node can restart after the cluster has changed them.
    /// It holds a JSON list of keys in base64, the primary one first. Empty: none. Go: KeyringFile.
    ///
    /// As in Consul, a missing file is created from `node.secret_key` or `node.keyring`, and only
    /// its owner can read it. If the file exists, the node uses its keys instead of the given ones,
    /// and the log warns if the file lacks the given key. Serf::create() fails if the file is empty
    /// or broken, or if it is missing and no key is given. If `save_keys` is set, too, both get
    /// each change.
    std::string keyring_file{};

    // --- timing ---
    /// How long this node remembers a failed member. During that time, it keeps trying to
    /// reconnect, but only if the member has answered it before.
    Duration reconnect_timeout = std::chrono::hours(24);
    /// How long members that left are remembered.
    Duration tombstone_timeout = std::chrono::hours(24);
    /// Time between checks for members that are due to be forgotten. Go: ReapInterval.
    Duration reap_interval = std::chrono::seconds(15);
    /// Time between attempts to reach a member that failed. Go: ReconnectInterval.
    Duration reconnect_interval = std::chrono::seconds(30);
    /// How long Serf::leave(), remove_failed_node() and set_tags() wait for their news to be
    /// gossiped. leave() waits up to this long for the user events that are not sent yet, and again
    /// for each of its two messages. Go: BroadcastTimeout.
    Duration broadcast_timeout = std::chrono::seconds(5);
    /// How long a node that has left still answers the others. Go: LeavePropagateDelay.
    Duration leave_propagate_delay = std::chrono::seconds(1);

    // --- sizes ---
    /// The largest user event that this node sends, in bytes on the wire; at most 9216. One that
    /// does not fit into a gossip packet (`node.udp_buffer_size`) spreads only through push/pulls,
    /// which can take minutes. Go: UserEventSizeLimit.
    std::size_t user_event_bytes_max = 512;
    /// The largest query that this node sends, in bytes on the wire; at most 9216. Unless it is
    /// direct, it must also fit into a gossip packet. Go: QuerySizeLimit.
    std::size_t query_bytes_max = 1024;
    /// The largest answer to a query that this node sends, in bytes on the wire; at most 65000. Go:
    /// QueryResponseSizeLimit.
    std::size_t query_response_bytes_max = 1024;

    // --- validation ---
    // Checks every field. Serf::create() calls it first.
    // Errors:
    // - `invalid_argument`: the detail names the field and says what is allowed.
    Result<void> validate() const;
};

}  // namespace memberlist::serf
