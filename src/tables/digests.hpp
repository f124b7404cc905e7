// Digests: the sums by which two members find out which of their maps differ. A map's epoch decides
// to which sum it belongs, and the asking member chooses the number of sums.
//
// The sums for the numbers that were last asked for are kept current, so that a comparison need not
// visit every map. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace memberlist::tables {

class Digests {
public:
    // What one map adds to its sum. The default adds nothing.
    struct Term {
        std::uint64_t epoch = 0;
        std::uint64_t digest = 0;
    };

    static std::size_t place_of(std::uint64_t epoch, std::size_t count) {
        return static_cast<std::size_t>(epoch % count);
    }

    void replace(Term old, Term fresh) {
        for (auto& [count, sums] : by_count_) {
            sums[place_of(old.epoch, count)] -= old.digest;
            sums[place_of(fresh.epoch, count)] += fresh.digest;
        }
    }

    // `replicas` is a map whose values have the current terms in `term`. The result is valid until
    // the next call.
    template <class ByWriter>
    std::span<const std::uint64_t> sums(std::size_t count, const ByWriter& replicas) {
        if (const auto kept = by_count_.find(count); kept != by_count_.end()) return kept->second;
        std::vector<std::uint64_t> fresh(count);
        for (const auto& [writer, replica] : replicas)
            fresh[place_of(replica.term.epoch, count)] += replica.term.digest;
        if (by_count_.size() == kept_max) by_count_.clear();
        return by_count_[count] = std::move(fresh);
    }

private:
    // Members that are caught up ask for the same number, so few are in use at a time.
    static constexpr std::size_t kept_max = 8;

    std::map<std::size_t, std::vector<std::uint64_t>> by_count_;
};

}  // namespace memberlist::tables
