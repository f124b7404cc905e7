// NameConflicts: tells new name conflicts from ongoing ones.
//
// Two nodes with the same name stay in conflict until an operator renames one of them. Until then,
// every push/pull with either of them repeats the claim. Remembers the last 64 conflicts. Not
// thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "memberlist/address.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

class NameConflicts {
public:
    struct Conflict {
        std::string name;
        SocketAddress claimant;
        std::uint64_t claims = 0;       ///< Since `told`.
        std::optional<TimePoint> told;  ///< When it was last reported as news.

        // Whether it is new, or was last reported as news at least an hour ago.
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

}  // namespace memberlist::core
