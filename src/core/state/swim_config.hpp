// SwimConfig holds the protocol's settings, and LocalNode this node's identity. The core assumes
// that their values have been validated.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/keyed_hash.hpp"
#include "memberlist/config.hpp"
#include "memberlist/node.hpp"

namespace memberlist::core {

using namespace std::chrono_literals;

// Of the base class Config, only `allowed_networks` and the fields that have a row in
// api/settings.hpp are filled in. The other fields keep their defaults, because the protocol owns
// none of the application's objects.
struct SwimConfig : Config {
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
    /// Makes further push/pulls while more gossip is queued than a packet holds.
    bool catches_up = true;
    /// Aims one transmission of each message at our successor in a ring (gossip/gossip.hpp).
    bool gossips_along_ring = true;
    /// Pings a node that joins us before its first probe, so that we may reconnect to it.
    bool verifies_new_members = true;
    /// Sends our record directly to a member that accuses us, at most twice per probe interval.
    bool answers_accusers = true;
    /// Lets about five nodes fetch a suspect's own record with a push/pull if its suspicion lasts.
    bool looks_at_suspects = true;
    /// Gossips a refutation twice as often while our pings get lost and little else is queued.
    bool repeats_refutations = true;
    /// If timers fire late, waits once more for an ack, and probes more slowly during a backlog.
    bool adapts_to_overload = true;

    // For experiments with the papers on SWIM and Lifeguard (tools/sim/README.md). The
    // defaults do what Go does.
    /// Confirmations that shorten a suspicion to its minimum. Absent: confirmations_wanted(), as in
    /// Go. Lifeguard's paper: 3.
    std::optional<std::uint32_t> suspicion_confirmations;
    /// A ping to a suspect carries the suspicion (Lifeguard: Buddy System).
    bool buddy_system = true;
    /// LHA-Probe as in section IV of Lifeguard's paper. Health also scales `probe_timeout`. Helpers
    /// send nacks after 80 % of it. A failed probe costs one point, and one more if a nack is
    /// missing.
    bool health_as_published = false;

    // Bounds that Go does not have, besides `limits`.
    std::size_t name_bytes_max = 512;
    std::size_t meta_bytes_max_received = 1'024;
    /// A version vector has six bytes today. Any further bytes are passed on unread.
    std::size_t version_vector_bytes_max = 64;
    std::size_t lost_members_max = 4'096;
    /// The work of one step on a push/pull. More members or entries take further steps, and the
    /// node answers packets in between. docs/internals/benchmarks.md says how long a step takes.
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

    /// The secret hash key of all tables whose keys come from the network. Its value affects only
    /// speed.
    HashKey hash_key;
    /// The secret key that makes our ping numbers unpredictable. If it is absent, they count from
    /// 1, as in Go, and anybody can guess them.
    std::optional<HashKey> ping_key;
};

// How long we wait for an answer that may spare us a stream, before we open the stream.
inline Duration shortcut_timeout(const SwimConfig& config) { return config.probe_timeout / 5; }

// The identity of this node.
struct LocalNode {
    std::string name;
    /// The address that we advertise.
    SocketAddress address;
    ProtocolVersions versions;
    std::uint32_t first_incarnation = 1;
};

// The most metadata that a node may announce, as in Go. Metadata that we receive from other members
// may be longer.
inline constexpr std::size_t meta_bytes_max = 512;

// Switches off the measures against false deaths (docs/differences-from-go.md). The node then
// probes and refutes exactly as Go does.
inline void drop_resilience(SwimConfig& config) {
    config.pings_per_probe = 1;
    config.adapts_to_overload = false;
    config.answers_accusers = config.looks_at_suspects = config.repeats_refutations = false;
    config.prefer_responsive_helpers = config.extend_suspicions_on_loss = false;
}

// Switches off what Go's memberlist does not have, for comparisons with it.
inline void drop_extensions(SwimConfig& config) {
    config.urgent_news_first = false;
    config.corrects_the_outdated = false;
    config.ignores_hearsay = false;
    config.catches_up = false;
    config.gossips_along_ring = false;
    config.leave_streams = 0;
    config.heal_interval = Duration(0);
    config.verifies_new_members = false;
    drop_resilience(config);
}

}  // namespace memberlist::core
