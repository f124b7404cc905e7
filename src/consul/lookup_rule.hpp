// What a watch does with one answer. No I/O and no state.
#pragma once

#include <cstdint>
#include <optional>

namespace memberlist::consul {

struct Query {
    enum class Kind : std::uint8_t {
        /// Names no consistency mode. The leader answers, unless the operator has set
        /// `discovery_max_stale`; then a server answers from its own copy.
        plain,
        /// The leader answers at once. A new one does so while it still replays its log, and then
        /// shows the past.
        to_leader,
        /// The leader answers once it has replayed its log, and has asked a quorum whether it still
        /// leads (Consul: agent/consul/rpc.go ConsistentRead). That costs the servers more.
        consistent,
        /// Answered when the list changes. Since Consul 1.10, the server that we ask answers it
        /// from a stream, even if it is cut off from the leader.
        blocking,
        /// The server that we ask answers from its own copy.
        stale,
    };

    Kind kind = Kind::plain;
    std::uint64_t index = 0;         ///< Of the list that the watch has published, or 0.
    bool has_missed_leader = false;  ///< The leader has failed to give the watch its first list.
};

// Of an answer that holds a list.
struct Listing {
    // What the answer's head says. Only a plain query leaves that open.
    enum class Source : std::uint8_t { leader, copy, copy_without_leader };

    std::uint64_t index = 0;
    bool is_empty = false;
    Source source = Source::leader;
};

enum class Judgment : std::uint8_t {
    publish,              ///< A leader vouches for the list.
    publish_allowed,      ///< No leader does, but the operator allows programs to rely on the copy.
    publish_unconfirmed,  ///< The list is all that can be had.
    ask_leader,           ///< The answer does not prove that the list is current.
    ask_consistent,       ///< The answer may show the past, and so may the leader's next one.
    fail_over,            ///< The request has failed, and the next one chooses its server anew.
};

constexpr Judgment judge(const Query& query, const std::optional<Listing>& listing) {
    using enum Judgment;
    if (!listing) return fail_over;
    // A server that is loading its catalog says "none", or has an older index than we do. After a
    // restore, a stream can even repeat an old "none" with a higher index.
    const bool may_show_past = listing->is_empty || listing->index < query.index;
    switch (query.kind) {
        case Query::Kind::plain: {
            if (listing->source == Listing::Source::leader) return may_show_past ? ask_consistent : publish;
            if (listing->is_empty) return ask_consistent;
            // A copy serves only in place of a leader. A server may still name one that has gone.
            const bool lacks_leader =
                listing->source == Listing::Source::copy_without_leader || query.has_missed_leader;
            return lacks_leader ? publish_allowed : ask_leader;
        }
        case Query::Kind::to_leader: return may_show_past ? ask_consistent : publish;
        // The last instance can really go, and the index goes back if the servers lose their data.
        case Query::Kind::consistent: return publish;
        // Only a leader can commit a change. An index that stays may come from a server that is cut
        // off.
        case Query::Kind::blocking:
            if (may_show_past) return ask_consistent;
            return listing->index > query.index ? publish : ask_leader;
        // The leader has just failed, so nobody can confirm a "none".
        case Query::Kind::stale: return listing->is_empty ? fail_over : publish_unconfirmed;
    }
    return fail_over;
}

}  // namespace memberlist::consul
