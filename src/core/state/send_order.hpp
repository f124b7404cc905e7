// SendOrder: sorts the queued broadcasts for sending, by lowest tier, then longest, then newest.
//
// It consists of sorted lists of at most 128 entries (Place) each. A change moves entries in only
// one or two lists, however many broadcasts are queued. Neighboring entries can be taken out and
// put back together, which takes hardly longer than for a single entry. Only insert() allocates; if
// that fails, nothing changes. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

namespace memberlist::core {

// The sort key of one broadcast, which determines its place in the send order.
struct Place {
    std::uint32_t tier;
    std::uint32_t size;
    std::uint64_t id;    ///< The newer, the higher.
    std::uint32_t item;  ///< Where the queue keeps the broadcast. Does not matter for the order.

    bool is_before(const Place& other) const {
        if (tier != other.tier) return tier < other.tier;
        return size != other.size ? size > other.size : id > other.id;
    }
    // A place just before all broadcasts in `tier` that have at most `size` bytes.
    static Place before_all(std::uint32_t tier, std::uint32_t size) {
        return {.tier = tier, .size = size, .id = std::numeric_limits<std::uint64_t>::max(), .item = 0};
    }
};

class SendOrder {
public:
    // Points to a place, or to none. Valid until the next change.
    struct Position {
        std::size_t list = 0;
        std::size_t end = 0;  ///< One more than the place's index in the list; 0: none.
    };

    std::size_t size() const { return size_; }

    // Finds the first place at `wanted` or after it.
    Position seek(const Place& wanted) const;
    // The place at `position`, or null if the position points to none.
    const Place* at(const Position& position) const {
        return position.end == 0 ? nullptr : &lists_[position.list][position.end - 1];
    }
    const Place* find(const Place& wanted) const { return at(seek(wanted)); }
    // The last place. The order must not be empty.
    const Place& last() const { return lists_.front().front(); }

    // Inserts the first of `places`, and as many of the following ones as fit directly behind it,
    // with no existing place in between. Returns how many were inserted.
    std::size_t insert(std::span<const Place> places);
    void insert(Place place) {
        const bool is_first =
            !lists_.empty() && !lists_.back().empty() && place.is_before(lists_.back().back());
        // The usual case: a new broadcast, which goes first.
        if (is_first && lists_.back().size() < std::min(lists_.back().capacity(), places_per_list)) {
            lists_.back().emplace_back() = place;
            ++size_;
        } else {
            const Place copy = place;  // so that `place` can stay in registers
            insert({&copy, 1});
        }
    }
    // Erases the place at `position`. Afterwards `position` points to the next place, or to none if
    // the caller has to seek() the next place.
    void erase(Position& position) noexcept;
    // `place` must have been inserted.
    void erase(const Place& place) noexcept;

private:
    using List = std::vector<Place>;
    static constexpr std::size_t places_per_list = 128;

    std::size_t list_for(const Place& place) const;
    std::size_t make_room(std::size_t full, const Place& place);
    bool remove_if_empty(std::size_t list) noexcept;
    bool merge_with_next(std::size_t list) noexcept;

    // The lists, and the places in them, are in reverse order. Taking the first place therefore
    // moves no others. No list is empty, except if it is the only one.
    std::vector<List> lists_;
    std::size_t size_ = 0;
};

}  // namespace memberlist::core
