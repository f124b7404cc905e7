// decide_ready(): whether a node with seeds is ready. A node that is ready too early sees itself as
// the owner of every key and syncs empty tables, and a rollout would go on to replace the whole
// cluster with such nodes. A node that waits for every doubt to be settled may never start. Go has
// no counterpart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::endpoint {

// What the joins so far say about our place in a cluster. Where two values apply, the one further
// down counts.
enum class SeedStatus : std::uint8_t {
    untried,     ///< Our first attempt to join the seeds is not over.
    unanswered,  ///< That attempt is over, and no seed has accepted us.
    founder,     ///< No seed has accepted us, and SeedPolicy lets us found the cluster.
    doubted,     ///< A node has answered our push, but does not list us, or not yet.
    accepted,    ///< A join has succeeded, now or earlier.
};

// How the seeds have turned away one join.
struct SeedRejections {
    /// How many addresses have a memberlist node that we could not join, for example because its
    /// key differs, or because a policy on either side forbids it (see is_refusal()).
    std::size_t refusals = 0;
    /// A seed has accepted the connection, and closed it unanswered.
    bool has_hang_up = false;
    bool are_we_first_seed = false;  ///< All addresses of the first seed lead to this node.
    bool are_we_seed = false;        ///< Some address leads to this node.
};

// The most promising of the seeds that a join in the background is still waiting for.
enum class OpenSeed : std::uint8_t {
    none,
    any,                 ///< The seed may be down, or is a member that can tell us nothing new.
    connected_stranger,  ///< The seed has accepted the connection, and is no member that we list.
};

struct ReadyFacts {
    SeedStatus seed_status = SeedStatus::untried;
    std::size_t members = 1;       ///< How many live members we list, including ourselves.
    bool has_member_list = false;  ///< We have merged the whole member list of another node.
    SeedRejections rejections{};
    OpenSeed open_seed = OpenSeed::none;
    std::optional<Duration> since_first_dial{};
};

enum class ReadyVerdict : std::uint8_t {
    ready,
    not_joined,
    awaits_seeds,
    outvoted,           ///< At least as many seeds refuse us as we list members.
    needs_member_list,  ///< We know members only from gossip, and should ask one for its list.
    may_not_found,      ///< We would found the cluster, but a seed that hung up may be in one.
};

// How long after its first dial a node delays its readiness for the answer of `seed`.
Duration wait_for(OpenSeed seed, Duration probe_timeout);

ReadyVerdict decide_ready(const ReadyFacts& facts, Duration probe_timeout);

}  // namespace memberlist::endpoint
