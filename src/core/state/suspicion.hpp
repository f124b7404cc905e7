// Suspicion: decides when a suspected member is declared dead.
//
// Its timeout starts at `max` and shrinks toward `min` with each independent confirmation
// (Lifeguard: LHA-Suspicion; Go: suspicion.go). Ask deadline() again after each confirm().
// Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/deadline_index.hpp"
#include "base/keyed_hash.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

struct SuspicionTimeouts {
    Duration min;
    Duration max;
};

// A hash that stands for the name of an accuser, to save memory: names may be long, and every
// member may be suspected at once.
enum class AccuserId : std::uint64_t {};

inline AccuserId accuser_id(const HashKey& key, std::string_view name) {
    return AccuserId{KeyedHash(key)(name)};
}

class Suspicion {
public:
    // If no confirmations are wanted, the timeout is `min` from the start. The first accuser never
    // counts as a confirmation. If `accuser` is absent, the first one passed to confirm() takes
    // that role.
    Suspicion(SuspicionTimeouts timeouts, std::uint32_t confirmations_wanted,
              std::optional<AccuserId> accuser, TimePoint started);

    // Adds the accuser `from`, and returns true, if it is new and more confirmations are wanted.
    // The caller then gossips the accusation.
    bool confirm(AccuserId from);
    // Makes the timeout `min`, however few confirmations come.
    void shorten_fully() { timeouts_.max = timeouts_.min; }

    TimePoint deadline() const;
    std::uint32_t confirmations() const {
        return accusers_.empty() ? 0 : static_cast<std::uint32_t>(accusers_.size() - 1);
    }
    std::uint32_t confirmations_wanted() const { return confirmations_wanted_; }

    TimerId look_timer;  ///< Fires when we are to fetch the suspect's own record, if we plan to.

private:
    SuspicionTimeouts timeouts_;
    std::uint32_t confirmations_wanted_;
    TimePoint started_;
    std::vector<AccuserId> accusers_;  // the first accuser does not count as a confirmation
};

// How long a suspicion lasts in a cluster of `members` (Go: state.go suspectNode, util.go
// suspicionTimeout).
SuspicionTimeouts suspicion_timeouts(std::uint32_t suspicion_mult, std::uint32_t max_timeout_mult,
                                     std::size_t members, Duration probe_interval);

// How many confirmations to wait for: two less than the multiplier, or none if the cluster has too
// few other members to give them.
std::uint32_t confirmations_wanted(std::uint32_t suspicion_mult, std::size_t members);

}  // namespace memberlist::core
