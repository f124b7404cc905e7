// Membership: applies alive messages to the member table, our own announcements included (SWIM
// section 4.2; Go: state.go aliveNode). Members join, return, move and change through here, by
// packet or push/pull. FailureRules handles accusations and leaves.
//
// Queues accepted messages for gossip and reports the changes as events. Ignores stale and
// implausible messages. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "core/gossip/broadcaster.hpp"
#include "core/rules/corrections.hpp"
#include "core/rules/failure_rules.hpp"
#include "core/rules/refutation.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

// Tells new name conflicts from ongoing ones.
//
// Two nodes with the same name stay in conflict until an operator renames one of them. Until then,
// every push/pull with either of them repeats the claim. Remembers the last 64 conflicts. Not
// thread-safe.
class NameConflicts {
public:
    struct Conflict {
        std::string name;
        SocketAddress claimant;
        std::uint64_t claims = 0;       ///< How often the name has been claimed since `told`.
        std::optional<TimePoint> told;  ///< When the conflict was last reported as news.

        // Whether the conflict is new, or was last reported as news at least an hour ago.
        bool is_news(TimePoint now) const { return !told || now - *told >= std::chrono::hours(1); }
        void tell(TimePoint now) {
            claims = 0;
            told = now;
        }
    };

    // Counts a claim. The result is valid until the next call.
    Conflict& count(std::string_view name, const SocketAddress& claimant) {
        auto found = std::find_if(conflicts_.begin(), conflicts_.end(), [&](const Conflict& known) {
            return known.claimant == claimant && known.name == name;
        });
        if (found == conflicts_.end()) {
            conflicts_.push_back({.name = std::string(name), .claimant = claimant, .told = {}});
            if (conflicts_.size() > conflicts_max) conflicts_.pop_front();
            found = std::prev(conflicts_.end());
        }
        ++found->claims;
        return *found;
    }

private:
    static constexpr std::size_t conflicts_max = 64;

    std::deque<Conflict> conflicts_;  // oldest first
};

// The author of an alive message.
enum class AliveOrigin : std::uint8_t {
    peer,      // another node; if it is about us, we may have to refute it
    ourselves  // ourselves, for an announcement (Go: bootstrap)
};

class Membership {
public:
    Membership(NodeContext& context, Broadcaster& broadcaster, Refutation& refutation,
               FailureRules& failure_rules, Corrections& corrections)
        : context_(context),
          broadcaster_(broadcaster),
          refutation_(refutation),
          failure_rules_(failure_rules),
          corrections_(corrections) {}

    void on_alive(TimePoint now, const wire::Alive& alive, AliveOrigin origin, Effects& out,
                  const std::optional<OpId>& waiter = std::nullopt);
    // An overload for a caller that has already looked up the member. `name_hash` is the hash of
    // its name, and `known` is nullopt if it is not in the table.
    void on_alive(TimePoint now, const wire::Alive& alive, std::uint32_t name_hash,
                  const std::optional<MemberId>& known, AliveOrigin origin, Effects& out,
                  const std::optional<OpId>& waiter = std::nullopt);

    // Announces ourselves with a new incarnation and fresh metadata.
    void announce_self(TimePoint now, Effects& out, const std::optional<OpId>& waiter = std::nullopt);

private:
    enum class AddressVerdict : std::uint8_t { same, moves, refused };

    // An alive message whose fields have been checked. Holds views into the message, which are
    // copied only if they change the member table.
    struct Claim {
        const wire::Alive& message;
        std::uint32_t name_hash;
        SocketAddress address;
        std::optional<ProtocolVersions> versions;
        // The claimed description. Takes the versions from `known` if the message has none.
        Description::Fields fields(const ProtocolVersions& known) const;
        // The claim as a Node. Cuts the metadata to `meta_limit` bytes, because the size of a
        // message about ourselves has not been checked.
        Node to_node(std::size_t meta_limit) const;
    };

    // Returns nullopt if a rule refuses the message. Rules count and log their refusals.
    std::optional<Claim> check(const wire::Alive& alive, std::uint32_t name_hash, AliveOrigin origin,
                               const std::optional<MemberId>& known);
    bool repeats(const wire::Alive& alive, MemberId known) const;
    bool has_versions(const wire::Alive& alive, const std::optional<ProtocolVersions>& versions,
                      const std::optional<MemberId>& known) const;
    bool are_fields_bounded(const wire::Alive& alive) const;
    bool has_bounded_fields(const wire::Alive& alive);
    bool has_compatible_versions(const Claim& claim);
    bool has_incarnation(const wire::Alive& alive);
    bool has_believable_incarnation(const wire::Alive& alive, AliveOrigin origin,
                                    const std::optional<MemberId>& known);
    bool fits_the_table(const Claim& claim, const std::optional<MemberId>& known);
    bool admits(const Claim& claim, AliveOrigin origin);
    bool may_be_at(const Claim& claim, AliveOrigin origin, const std::optional<MemberId>& known);
    AddressVerdict judge_address(TimePoint now, Member& member, const Claim& claim, Effects& out);
    void report_conflict(TimePoint now, Member& member, const Claim& claim, Effects& out);
    bool is_news(const Member& member, const Claim& claim, AddressVerdict verdict) const;
    bool has_answered_at(const Claim& claim, const std::optional<MemberId>& known) const;
    bool may_use_reserve(const Claim& claim, const std::optional<MemberId>& known) const;
    void insert(TimePoint now, const Claim& claim, AliveOrigin origin, const std::optional<OpId>& waiter,
                Effects& out);
    void adopt(TimePoint now, MemberId id, const Claim& claim, const std::optional<OpId>& waiter,
               Effects& out);
    void report_change(TimePoint now, const Member& member, const Claim& claim, bool meta_changed,
                       Effects& out);

    NodeContext& context_;
    Broadcaster& broadcaster_;
    Refutation& refutation_;
    FailureRules& failure_rules_;
    Corrections& corrections_;
    NameConflicts conflicts_;
    // Caches the last versions found compatible. Usually all members have the same versions.
    std::optional<ProtocolVersions> last_compatible_;
};

}  // namespace memberlist::core
