// The rule that says whether a node with seeds is ready. A node that is ready too early owns every
// key and syncs empty tables, and a rollout would go on to replace the whole cluster. One that
// waits for every doubt to be settled may never start. Go has no counterpart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::endpoint {

// What the joins so far say about our place in a cluster.
enum class SeedStatus : std::uint8_t {
    untried,     ///< The first attempt with all seeds is not over.
    unanswered,  ///< It is over, and has reached nobody.
    founder,     ///< The same, but we are one of the seeds, and have dialed all others.
    doubted,     ///< A node has refused us, or has answered and may yet do so.
    accepted,    ///< A node has listed us, now or earlier.
};

// How the seeds have turned away one join.
struct SeedRejections {
    std::size_t refusals = 0;  ///< Answers of memberlist nodes, such as those with another key.
    bool has_hang_up = false;  ///< A seed has accepted the connection, and closed it unanswered.
    bool are_we_first_seed = false;
};

// The most promising of the seeds whose answers are outstanding.
enum class OpenSeed : std::uint8_t {
    none,
    any,                 ///< It may be down, or is a member that can tell us nothing new.
    connected_stranger,  ///< It is up, and we do not list it.
};

struct ReadyFacts {
    SeedStatus seed_status = SeedStatus::untried;
    std::size_t members = 1;       ///< The live ones that we list, including ourselves.
    bool has_member_list = false;  ///< See core::NodeContext.
    SeedRejections rejections{};
    OpenSeed open_seed = OpenSeed::none;
    std::optional<Duration> since_first_dial{};
};

enum class ReadyVerdict : std::uint8_t {
    ready,
    not_joined,
    awaits_seeds,
    outvoted,           ///< At least as many seeds refuse us as we list members.
    needs_member_list,  ///< Only gossip has named members. One of them should be asked.
    may_not_found,      ///< A seed has hung up, so there may be a cluster.
};

// How long from its first dial a node waits for such a seed.
Duration wait_for(OpenSeed seed, Duration probe_timeout);

ReadyVerdict decide_ready(const ReadyFacts& facts, Duration probe_timeout);

}  // namespace memberlist::endpoint
