// judge() decides what a watch of a Consul service does with one answer: publish its list of
// instances, ask again more strictly, or change the server. No I/O and no state.
#pragma once

#include <cstdint>
#include <optional>

namespace memberlist::consul {

struct Query {
    enum class Kind : std::uint8_t {
        /// Names no consistency mode. The leader answers, unless the operator has set
        /// `discovery_max_stale`; then a server answers from its own copy.
        plain,
        /// The leader answers at once. A new leader does so even while it still replays its log,
        /// and may then return an outdated list.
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
    std::uint64_t index = 0;         ///< Consul's index of the published list, or 0.
    bool has_missed_leader = false;  ///< The leader has failed to give the watch its first list.
};

// What judge() needs to know of an answer that holds a list of instances.
struct Listing {
    // Who has answered, according to the HTTP headers. The source matters only for a plain query.
    enum class Source : std::uint8_t { leader, copy, copy_without_leader };

    std::uint64_t index = 0;
    bool is_empty = false;
    Source source = Source::leader;
};

enum class Judgment : std::uint8_t {
    publish,              ///< A leader vouches for the list.
    publish_allowed,      ///< A server's copy, on which the operator lets programs rely.
    publish_unconfirmed,  ///< A server's copy, published for lack of anything better.
    ask_leader,           ///< The answer does not prove that the list is current.
    ask_consistent,       ///< The answer may be outdated, and so may the leader's next answer.
    fail_over,            ///< The request has failed, and the next one chooses its server anew.
};

constexpr Judgment judge(const Query& query, const std::optional<Listing>& listing) {
    using enum Judgment;
    if (!listing) return fail_over;
    // A server that is loading its catalog returns an empty list, or has an older index than we do.
    // After a restore from a snapshot, a blocking query can even repeat an old empty list with a
    // higher index.
    const bool may_show_past = listing->is_empty || listing->index < query.index;
    switch (query.kind) {
        case Query::Kind::plain: {
            if (listing->source == Listing::Source::leader) return may_show_past ? ask_consistent : publish;
            if (listing->is_empty) return ask_consistent;
            // A server's copy is published only if no leader answers. Our own failure to reach the
            // leader counts, too, because a server may still name one that has gone.
            const bool lacks_leader =
                listing->source == Listing::Source::copy_without_leader || query.has_missed_leader;
            return lacks_leader ? publish_allowed : ask_leader;
        }
        case Query::Kind::to_leader: return may_show_past ? ask_consistent : publish;
        // A consistent answer is believed even if it is empty or older: the last instance can
        // really go, and the index goes back if the servers lose their data.
        case Query::Kind::consistent: return publish;
        // A higher index proves a leader, because only a leader can commit a change. An unchanged
        // index may come from a server that is cut off.
        case Query::Kind::blocking:
            if (may_show_past) return ask_consistent;
            return listing->index > query.index ? publish : ask_leader;
        // A stale query follows a failure of the leader, so nobody can confirm an empty list.
        case Query::Kind::stale: return listing->is_empty ? fail_over : publish_unconfirmed;
    }
    return fail_over;
}

}  // namespace memberlist::consul
