// SwimConfig and LocalNode: the protocol's configuration, translated from the public Config. Values
// are valid.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/keyed_hash.hpp"
#include "memberlist/network.hpp"
#include "memberlist/node.hpp"

namespace memberlist::core {

using namespace std::chrono_literals;

// What a node does, beyond Go, so that living members are not declared dead when packets are lost.
//
// With everything off, it probes and refutes exactly as Go does. Peers need not know of any of it.
// docs/packet-loss.md has the figures.
struct Resilience {
    /// The most pings per probe while no packets are lost; after losses, up to ten. With 1, a probe
    /// never repeats its ping.
    std::uint32_t pings_per_probe = 2;
    /// Sends our record directly to a member that accuses us, at most twice per probe interval.
    bool answers_accusers = true;
    /// Lets about five nodes look at a suspect's own record when its suspicion stays open.
    bool looks_at_suspects = true;
    /// Gossips a refutation twice as often while our pings get lost and little else is queued.
    bool repeats_refutations = true;
    /// Picks the helpers for indirect pings among the members that answered our latest probes.
    bool prefers_responsive_helpers = false;
    /// Lengthens a new suspicion by the share of our latest probes that lost their first ping.
    bool extends_suspicions_on_loss = false;
};

// What Go does.
inline constexpr Resilience no_resilience{.pings_per_probe = 1,
                                          .answers_accusers = false,
                                          .looks_at_suspects = false,
                                          .repeats_refutations = false};

struct SwimConfig {
    // Failure detection (SWIM section 3; Lifeguard section 4).
    Duration probe_interval = 1s;
    /// For the direct answer. As in Go, health does not scale it.
    Duration probe_timeout = 500ms;
    std::uint32_t indirect_checks = 3;
    /// Go: !DisableTcpPings.
    bool stream_pings = true;
    std::uint32_t suspicion_mult = 4;
    std::uint32_t suspicion_max_timeout_mult = 6;
    std::uint32_t awareness_max_multiplier = 8;
    /// Makes a member unreachable when its suspicion runs out. The application or another node
    /// declares it dead.
    bool unreachable_first = false;

    // Dissemination.
    Duration gossip_interval = 200ms;
    std::uint32_t gossip_nodes = 3;
    /// Also how long we remember a dead or left member.
    Duration gossip_to_the_dead_time = 30s;
    std::uint32_t retransmit_mult = 4;

    // Anti-entropy.
    Duration push_pull_interval = 30s;

    /// How often the broadcast queue is measured, if metrics are on; 0: never.
    Duration queue_check_interval = 30s;

    /// After this time a dead member's name may move to another address; 0: never.
    Duration dead_node_reclaim_time = 0s;
    /// Networks in which members other than ourselves may live; absent: anywhere (Go:
    /// CIDRsAllowed).
    std::optional<std::vector<IpNetwork>> allowed_networks;
    /// Replaces a port of 0 (Go: BindPort).
    std::uint16_t default_port = 7946;

    // Extensions that Go does not have. Each can be switched off. They send only messages that Go
    // peers know.
    /// Gossips alive messages and leaves before accusations, and our own leave before everything.
    bool urgent_news_first = true;
    /// Corrects peers directly that missed a death or leave: the member itself if it shows up, and
    /// a node that suspects a member that left.
    bool corrects_the_outdated = true;
    /// A push/pull that lists a suspect does not say who accuses it. We do not count its sender as
    /// a further accuser, and gossip no accusation of our own.
    bool ignores_hearsay = true;
    /// Makes further push/pulls while there is more news than a gossip packet holds.
    bool catches_up = true;
    /// How many random members also get our leave directly; 0: none.
    std::uint32_t leave_streams = 3;
    /// They get it over streams at once if the application has state.
    bool leave_hands_over_state = true;
    /// How often we try to find a lost member; 0: never.
    Duration heal_interval = 15s;
    /// How long we remember lost members.
    Duration heal_retention = 24h;
    /// Pings new members before their first probe, so that healing knows that they exist.
    bool verifies_new_members = true;
    /// Against false deaths when packets are lost.
    Resilience resilience;

    // For experiments with the papers on SWIM and Lifeguard (docs/papers). The defaults do what
    // Go does.
    /// Confirmations that shorten a suspicion to its minimum. Absent: confirmations_wanted(), as in
    /// Go. Lifeguard's paper: 3.
    std::optional<std::uint32_t> suspicion_confirmations;
    /// A ping to a suspect carries the suspicion (Lifeguard: Buddy System).
    bool buddy_system = true;
    /// LHA-Probe as in section IV of Lifeguard's paper. Health also scales `probe_timeout`. Helpers
    /// send nacks after 80 % of it. A failed probe costs one point, and one more if a nack is
    /// missing.
    bool health_as_published = false;

    // Bounds that Go does not have.
    /// The last eighth of this and of `members_bytes_max` is for members that have answered us.
    std::size_t members_max = 1'048'576;
    /// Size of all members together in a push/pull. We store no more than a peer could receive.
    std::size_t members_bytes_max = 16 * 1024 * 1024;
    std::size_t name_bytes_max = 512;
    std::size_t meta_bytes_max_received = 1'024;
    /// Six bytes today. Bytes behind them are passed on unread.
    std::size_t version_vector_bytes_max = 64;
    std::size_t broadcasts_max = 65'536;
    std::size_t lost_members_max = 4'096;
    /// Indirect pings in flight on behalf of others.
    std::size_t relays_max = 4'096;
    /// The work of one step on a push/pull. More members or entries take further steps, and the
    /// node answers packets in between. endpoint/streams/driver.hpp says how long a step takes.
    std::size_t members_encoded_per_step = 4'096;
    std::size_t merge_entries_per_step = 1'024;
    std::size_t merge_effects_per_step = 64;
    /// We believe accusations of others up to this incarnation, and this far ahead of the
    /// incarnation that we know. The accused must have incarnations left to refute with.
    std::uint32_t accusation_incarnation_max = 0xffff'0000U;
    std::uint32_t accusation_jump_max = 1U << 30;
    /// Above accusation_incarnation_max, an incarnation may rise by at most this much at a time.
    /// Honest refutations need no more, and a forger needs 8,192 messages for the rest of the way.
    std::uint32_t incarnation_step_max = 8;
    /// How far ahead of a member's known incarnation a message about it may be; 0: only the bounds
    /// above apply.
    std::uint32_t incarnation_jump_max = 0;

    /// The secret of all tables whose keys come from the network. It changes nothing but speed.
    HashKey hash_key;
    /// The secret of our ping numbers; absent: they count from 1, as Go's, and anybody can guess
    /// them.
    std::optional<HashKey> ping_key;
};

// How long we wait for the ack of a ping that may spare us a stream, before we open the stream.
inline Duration shortcut_timeout(const SwimConfig& config) { return config.probe_timeout / 5; }

// Ourselves.
struct LocalNode {
    std::string name;
    /// The address that we advertise.
    SocketAddress address;
    ProtocolVersions versions;
    std::uint32_t first_incarnation = 1;
};

// Go's limit for a sender. The metadata of other members may be longer.
inline constexpr std::size_t meta_bytes_max = 512;

// Switches off what Go's memberlist does not have, for comparisons with it.
inline void drop_extensions(SwimConfig& config) {
    config.urgent_news_first = false;
    config.corrects_the_outdated = false;
    config.ignores_hearsay = false;
    config.catches_up = false;
    config.leave_streams = 0;
    config.heal_interval = Duration(0);
    config.verifies_new_members = false;
    config.resilience = no_resilience;
}

}  // namespace memberlist::core
