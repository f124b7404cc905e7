// DeadlineIndex: schedules entries by due time. Each class with deadlines has its own index; the
// event loop arms a single timer for next().
//
// Scheduling, canceling and popping are O(log n) on average. They allocate only when the index
// grows, or shrinks after a burst of entries. Entries due at the same time fire in the order in
// which they were scheduled, so that simulations are reproducible.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

// Names a scheduled entry. Stale once the entry has fired or been canceled.
struct TimerId {
    std::uint32_t slot = 0;
    std::uint32_t generation = 0;  ///< 0 names no entry.
    explicit operator bool() const { return generation != 0; }
};

template <class Payload>
class DeadlineIndex {
public:
    TimerId schedule(TimePoint due, Payload payload) {
        reserve_slot();
        const std::uint32_t slot = take_lowest_slot();
        Entry& entry = entries_[slot];
        if (++last_generation_ == 0) last_generation_ = 1;
        entry.generation = last_generation_;
        entry.due = due;
        entry.order = next_order_++;
        entry.payload = std::move(payload);
        entry.heap_position = heap_.size();
        heap_.push_back(slot);
        sift_up(entry.heap_position);
        return {slot, entry.generation};
    }

    // Clears `id`. Ignores an entry that has fired or been canceled.
    void cancel(TimerId& id) {
        if (id && id.slot < entries_.size() && entries_[id.slot].generation == id.generation) remove(id.slot);
        id = {};
    }

    std::optional<TimePoint> next() const {
        if (heap_.empty()) return std::nullopt;
        return entries_[heap_.front()].due;
    }

    // Removes and returns the earliest entry if it is due at `now`.
    std::optional<Payload> pop_due(TimePoint now) {
        if (heap_.empty() || entries_[heap_.front()].due > now) return std::nullopt;
        const std::uint32_t slot = heap_.front();
        Payload payload = std::move(entries_[slot].payload);
        remove(slot);
        return payload;
    }

    std::size_t size() const { return heap_.size(); }
    // The number of allocated slots for entries, including free ones.
    std::size_t slots() const { return entries_.size(); }

private:
    struct Entry {
        TimePoint due{};
        std::uint64_t order = 0;
        std::size_t heap_position = 0;
        std::uint32_t generation = 0;  // 0: the slot is free
        Payload payload{};
    };

    bool is_before(std::uint32_t a, std::uint32_t b) const {
        const Entry& first = entries_[a];
        const Entry& second = entries_[b];
        return first.due != second.due ? first.due < second.due : first.order < second.order;
    }

    // Takes the lowest free slot, so that the upper slots become free after a burst and their
    // memory can be released.
    std::uint32_t take_lowest_slot() {
        std::pop_heap(free_.begin(), free_.end(), std::greater<>());
        const std::uint32_t slot = free_.back();
        free_.pop_back();
        return slot;
    }

    // Makes sure that there is a free slot, and room for all slots in the other lists.
    void reserve_slot() {
        if (!free_.empty()) return;
        reserve_room(entries_);
        free_.reserve(entries_.capacity());
        heap_.reserve(entries_.capacity());
        free_.push_back(static_cast<std::uint32_t>(entries_.size()));
        entries_.emplace_back();
    }

    void remove(std::uint32_t slot) {
        const std::size_t position = entries_[slot].heap_position;
        MEMBERLIST_ASSERT(heap_[position] == slot);
        place(heap_.back(), position);
        heap_.pop_back();
        if (position < heap_.size()) {
            sift_up(position);
            sift_down(position);
        }
        entries_[slot].generation = 0;
        free_.push_back(slot);
        std::push_heap(free_.begin(), free_.end(), std::greater<>());
        if (++removed_ >= heap_.size()) free_spare_slots();
    }

    // Releases the memory of unused upper slots. This takes time in proportion to the number of
    // scheduled entries, so it is called only after that many removals.
    void free_spare_slots() {
        constexpr std::size_t small = 1'024;
        removed_ = 0;
        if (entries_.size() <= small || heap_.size() > entries_.size() / 2) return;
        const auto last = std::max_element(heap_.begin(), heap_.end());
        const std::size_t used = last == heap_.end() ? 0 : *last + std::size_t{1};
        if (used <= entries_.size() / 2) resize(used);
    }

    void resize(std::size_t slots) {
        std::vector<Entry> entries;
        std::vector<std::uint32_t> heap;
        std::vector<std::uint32_t> free;
        try {
            entries.reserve(slots);
            heap.reserve(slots);
            free.reserve(slots);
        } catch (const std::bad_alloc&) {
            return;
        }
        std::move(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(slots),
                  std::back_inserter(entries));
        heap = heap_;
        std::copy_if(free_.begin(), free_.end(), std::back_inserter(free),
                     [slots](std::uint32_t slot) { return slot < slots; });
        std::make_heap(free.begin(), free.end(), std::greater<>());
        entries_.swap(entries);
        heap_.swap(heap);
        free_.swap(free);
    }

    void place(std::uint32_t slot, std::size_t position) {
        heap_[position] = slot;
        entries_[slot].heap_position = position;
    }

    void swap_positions(std::size_t a, std::size_t b) {
        const std::uint32_t slot = heap_[a];
        place(heap_[b], a);
        place(slot, b);
    }

    void sift_up(std::size_t position) {
        while (position > 0 && is_before(heap_[position], heap_[(position - 1) / 2])) {
            swap_positions(position, (position - 1) / 2);
            position = (position - 1) / 2;
        }
    }

    void sift_down(std::size_t position) {
        for (;;) {
            std::size_t earliest = position;
            for (const std::size_t child : {2 * position + 1, 2 * position + 2}) {
                if (child < heap_.size() && is_before(heap_[child], heap_[earliest])) earliest = child;
            }
            if (earliest == position) return;
            swap_positions(position, earliest);
            position = earliest;
        }
    }

    std::vector<Entry> entries_;
    // The slots in use, as a heap with the earliest entry first. Has capacity for all slots.
    std::vector<std::uint32_t> heap_;
    // The free slots, as a heap with the lowest first. Has capacity for all slots.
    std::vector<std::uint32_t> free_;
    std::uint64_t next_order_ = 0;
    std::uint32_t last_generation_ = 0;
    std::size_t removed_ = 0;  // removals since the last free_spare_slots()
};

}  // namespace memberlist
