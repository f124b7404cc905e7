// What a watch does with one answer. No I/O and no state.
#pragma once

#include <cstdint>
#include <optional>

namespace memberlist::consul {

struct Query {
    enum class Kind : std::uint8_t {
        /// The leader answers at once.
        to_leader,
        /// Answered when the list changes. Since Consul 1.10, the server that we ask answers it
        /// from a stream, even if it is cut off from the leader.
        blocking,
        /// The server that we ask answers from its own copy.
        stale,
    };

    Kind kind = Kind::to_leader;
    std::uint64_t index = 0;  ///< Of the last answer, for a blocking query.
};

// Of an answer that holds a list.
struct Listing {
    std::uint64_t index = 0;
    bool is_empty = false;
};

enum class Judgment : std::uint8_t {
    publish,              ///< A leader vouches for the list.
    publish_unconfirmed,  ///< The list is all that can be had.
    ask_again,            ///< The answer proves nothing, so the leader is asked.
    fail_over,            ///< The request has failed, and the next one chooses its server anew.
};

constexpr Judgment judge(const Query& query, const std::optional<Listing>& listing) {
    if (!listing) return Judgment::fail_over;
    switch (query.kind) {
        case Query::Kind::to_leader: return Judgment::publish;
        // Only a leader can commit a change. An index that stays may come from a server that is cut
        // off, and one that goes back from a server that has not loaded its catalog yet. After a
        // restore, a stream can repeat an old "none" with a higher index.
        case Query::Kind::blocking:
            return listing->index > query.index && !listing->is_empty ? Judgment::publish
                                                                      : Judgment::ask_again;
        // A server that is catching up says "none", too.
        case Query::Kind::stale:
            return listing->is_empty ? Judgment::fail_over : Judgment::publish_unconfirmed;
    }
    return Judgment::fail_over;
}

}  // namespace memberlist::consul
