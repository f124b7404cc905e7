// The plain fields of Config, one row each. See base/setting.hpp.
#pragma once

#include "base/setting.hpp"
#include "core/probing/ping_repeats.hpp"
#include "frame/packet_budget.hpp"
#include "memberlist/config.hpp"
#include "memberlist/table.hpp"

namespace memberlist::settings {

using namespace std::chrono_literals;

inline constexpr SettingRange name_bytes{1, 512};
inline constexpr SettingRange label_bytes{0, wire::Limits{}.label_bytes};
inline constexpr SettingRange packet_bytes{512, frame::PacketBudget::datagram_bytes_max};

// Small enough that products of multipliers and intervals stay far below the range of a Duration.
inline constexpr SettingRange multiplier{1, 100};
// The range of NodeLimits::incarnation_jump. The lower bound leaves room for a node that was
// accused throughout a partition, and comes back with an incarnation this far ahead. The upper
// bound is core::SwimConfig::accusation_jump_max, which always applies.
inline constexpr SettingRange jump{1'024, 1U << 30, true};
// 64 bits wide, because a 32-bit std::size_t cannot hold the largest limits, of 64 GiB.
inline constexpr std::uint64_t kibibyte = 1024;
inline constexpr std::uint64_t mebibyte = 1024 * kibibyte;
inline constexpr Duration year = 24h * 365;

// Marks the settings that cannot be combined with --serf. Serf uses the topics itself, and
// reconnects by its own rules.
inline constexpr SettingFlag not_with_serf{.excludes = "--serf"};

// clang-format off
inline constexpr Setting<Config> of_node[] = {
    {"Addresses", "require_node_names", &Config::require_node_names, {},
     "Require every seed to name its node: NAME/HOST", {.is_switch = true}},
    {"Addresses", "require_label", &Config::require_label, {}, "Refuse to start without a label"},

    {"Encryption", "gossip_verify_incoming", &Config::gossip_verify_incoming, {},
     "With a key, reject plaintext. Use false while you introduce encryption", {"verify-incoming"}},
    {"Encryption", "gossip_verify_outgoing", &Config::gossip_verify_outgoing, {},
     "With a key, encrypt messages. Use false while you introduce encryption", {"verify-outgoing"}},
    {"Encryption", "has_own_key", &Config::has_own_key, {},
     "Rejoin any node that has our key, because no other cluster has it. Unlike --own-cluster, this needs no label"},

    {"Timing", "probe_interval", &Config::probe_interval, {1ms, 1h}, "Time between probes"},
    {"Timing", "probe_timeout", &Config::probe_timeout, {1ms, 1h},
     "Time to wait for a direct answer. Keep it above the usual round trip and below --probe-interval"},
    {"Timing", "gossip_interval", &Config::gossip_interval, {0ms, 1h},
     "Time between rounds of gossip. With 0, gossip only travels along with probes"},
    {"Timing", "gossip_to_the_dead_time", &Config::gossip_to_the_dead_time, {0ms, year},
     "How long to keep members that failed or left in memberlist's table, and gossip to the failed ones"},
    {"Timing", "push_pull_interval", &Config::push_pull_interval, {0ms, year},
     "Time between push/pulls, which grows above 32 members. Use that of the other members, such as 60s "
     "for Alertmanager; 0 means never"},
    {"Timing", "tcp_timeout", &Config::tcp_timeout, {1ms, 1h},
     "Time limit for dialing, and for a message on an accepted stream. On a stream that we dial, the "
     "request and its answer share twice this time"},

    {"Failure detection", "pings_per_probe", &Config::pings_per_probe, {1, core::PingRepeats::pings_max},
     "Most pings per probe while no packets are lost. If your network often loses packets, a higher "
     "number prevents false suspicions"},
    {"Failure detection", "indirect_checks", &Config::indirect_checks, {0, 255},
     "Members asked to help when a ping gets no answer"},
    {"Failure detection", "prefer_responsive_helpers", &Config::prefer_responsive_helpers, {},
     "Choose helpers among the members that answered recently, if there are enough"},
    {"Failure detection", "disable_tcp_pings", &Config::disable_tcp_pings, {},
     "Do not ping over TCP when UDP gets no answer"},
    {"Failure detection", "suspicion_mult", &Config::suspicion_mult, multiplier,
     "Shortest suspicion with up to ten members, in probe intervals. With more, it is multiplied by "
     "log10(members)"},
    {"Failure detection", "suspicion_max_timeout_mult", &Config::suspicion_max_timeout_mult, multiplier,
     "Longest suspicion, as a multiple of the shortest"},
    {"Failure detection", "extend_suspicions_on_loss", &Config::extend_suspicions_on_loss, {},
     "Give suspects up to twice as long while packets are lost"},
    {"Failure detection", "awareness_max_multiplier", &Config::awareness_max_multiplier, multiplier,
     "Highest factor by which an unhealthy node slows its probes"},
    {"Failure detection", "detect_closed_ports", &Config::detect_closed_ports, {},
     "Declare a member dead at once if we and a helper with this option find its port closed. A quick "
     "restart may then count as a failure. An answer to any helper keeps the member alive"},
    {"Failure detection", "doubt_early_verdicts", &Config::doubt_early_verdicts, {},
     "Only suspect a member that another node declares dead without warning, as after a partition. It has no "
     "effect with --unreachable-first. With --detect-closed-ports, it applies only if this node has just "
     "suspected another member, or has just lost contact with the node that gave the verdict"},
    {"Failure detection", "unreachable_first", &Config::unreachable_first, {},
     "Mark a member that stops answering as unreachable instead of dead. This lasts until another node "
     "declares it dead, or the command force-leave declares that it has left",
     {.is_switch = true, .excludes = "--serf"}},

    {"Joining and leaving", "seed_rejoin_interval", &Config::seed_rejoin_interval, {0ms, year},
     "Time between checks for seeds that are not members yet, after quicker ones at the start. 0 means never"},
    {"Joining and leaving", "founding_delay", &Config::founding_delay, {0ms, 1h},
     "How long a seed tries the other seeds before it founds a cluster. If it is given and not 0, "
     "/readyz then succeeds, too"},
    {"Joining and leaving", "heal_interval", &Config::heal_interval, {0ms, 1h},
     "Shortest time between routine attempts to reach a failed member. The members take turns, and the "
     "pause grows to 5m during a long absence. 0 means never, as in Go", not_with_serf},
    {"Joining and leaving", "heal_retention", &Config::heal_retention, {0ms, year},
     "How long to keep trying to reach a failed member", not_with_serf},
    {"Joining and leaving", "dead_node_reclaim_time", &Config::dead_node_reclaim_time, {0ms, year},
     "Time until another address may take the name of a failed member that is not forgotten yet. 0 means "
     "never. With --consul, the default is Consul's"},
    {"Joining and leaving", "leave_streams", &Config::leave_streams, {0, 255},
     "Members that receive our leave directly"},
    {"Joining and leaving", "leave_hands_over_state", &Config::leave_hands_over_state, {},
     "Send the application's state, if any, to the members that receive our leave directly. "
     "Serf's state goes only with events that are still queued"},

    {"Messages", "protocol_version", &Config::protocol_version, {1, 5},
     "Protocol version to speak. Version 1 requires the same port on all nodes", {"protocol"}},
    {"Messages", "gossip_nodes", &Config::gossip_nodes, {0, 255}, "Members that a round of gossip goes to"},
    {"Messages", "retransmit_mult", &Config::retransmit_mult, multiplier,
     "How often news is sent, per digit of the number of members"},
    {"Messages", "udp_buffer_size", &Config::udp_buffer_size, packet_bytes,
     "Bytes in the largest gossip packet"},
    {"Messages", "skip_inbound_label_check", &Config::skip_inbound_label_check, {},
     "Expect messages without a label, because a proxy strips it. With --transport dskit, it implies "
     "--accept-any-label true"},
    {"Messages", "accept_any_label", &Config::accept_any_label, {},
     "Accept messages with any label or none, while an unencrypted cluster changes its label"},
    {"Messages", "topics", &Config::topics, {}, "Send and recognize messages on topics", not_with_serf},

    {"Output", "queue_check_interval", &Config::queue_check_interval, {0ms, 1h},
     "Time between measurements of the gossip queue. 0 means never"},
};

inline constexpr Setting<NodeLimits> of_limits[] = {
    {"Limits", "members", &NodeLimits::members, {1, 1'048'576}, "Members, including dead ones"},
    {"Limits", "members_bytes", &NodeLimits::members_bytes, {64 * kibibyte, 32 * mebibyte},
     "Bytes of all members in a push/pull"},
    {"Limits", "broadcasts", &NodeLimits::broadcasts, {1, 16'777'216},
     "Messages in each of memberlist's gossip queues"},
    {"Limits", "relays", &NodeLimits::relays, {1, 1'048'576}, "Pings in flight for other members"},
    {"Limits", "accepted_streams", &NodeLimits::accepted_streams, {1, 65'535},
     "Accepted streams. The default grows above 128 members"},
    {"Limits", "accepted_streams_per_source", &NodeLimits::accepted_streams_per_source, {1, 65'535},
     "Accepted streams from one source"},
    {"Limits", "push_pulls", &NodeLimits::push_pulls, {1, 65'535}, "Accepted push/pulls in progress"},
    {"Limits", "held_bytes", &NodeLimits::held_bytes, {mebibyte, 65'536 * mebibyte},
     "Bytes that all streams hold"},
    {"Limits", "packet_bytes", &NodeLimits::packet_bytes, {65'535, 32 * mebibyte},
     "Bytes of a packet that does not arrive by UDP"},
    {"Limits", "state_bytes", &NodeLimits::state_bytes, {mebibyte, 1'024 * mebibyte},
     "Bytes of the application's state in a received push/pull, such as Alertmanager's silences"},
    {"Limits", "open_calls", &NodeLimits::open_calls, {1, 1'048'576}, "Own requests that wait for a reply"},
    {"Limits", "join_parallel", &NodeLimits::join_parallel, {1, 256}, "Addresses that a join dials at once"},
    {"Limits", "incarnation_jump", &NodeLimits::incarnation_jump, jump,
     "Largest accepted jump of an incarnation. Set it on all nodes or on none, and never beside Go nodes"},
};

inline constexpr Setting<TableLimits> of_table[] = {
    {"Tables", "value_bytes", &TableLimits::value_bytes, {1, 16 * mebibyte}, "Bytes of a value that this node sets"},
    {"Tables", "own_entries", &TableLimits::own_entries, {1, 1'000'000}, "Entries of this node in a table"},
    {"Tables", "own_bytes", &TableLimits::own_bytes, {kibibyte, 16 * mebibyte}, "Bytes of this node's entries in a table"},
    {"Tables", "total_bytes", &TableLimits::total_bytes, {kibibyte, 65'536 * mebibyte},
     "Bytes of all members' entries in a table"},
    {"Tables", "retention", &TableLimits::retention, {0ms, year},
     "Longest time to keep a failed member's hidden entries"},
};
// clang-format on

}  // namespace memberlist::settings
