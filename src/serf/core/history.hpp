// History: recognizes messages that come again, as most do in gossip (Go: serf.go, the event and
// query buffers).
//
// Remembers the messages of the last 512 times of a clock, in a slot for each. Anything older
// counts as outdated. If there are too many, the oldest are forgotten, and count as outdated, too.
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "serf/core/config.hpp"

namespace memberlist::serf {

// What History::add() says about a message. `crowded`: too many messages have its Lamport time.
enum class Novelty : std::uint8_t { news, repeated, outdated, crowded };

template <class Entry>
class History {
public:
    struct Slot {
        LamportTime time = 0;
        std::vector<Entry> entries;  // empty: nothing happened at that time
        std::size_t bytes = 0;
    };

    // Remembers `entry` under its Lamport `time`, if it is new. `now`: the current Lamport time.
    // `bytes`: how much memory `entry` takes.
    Novelty add(LamportTime now, LamportTime time, Entry entry, std::size_t bytes) {
        Slot& slot = slots_.at(time % slots);
        if (slot.time == time &&
            std::find(slot.entries.begin(), slot.entries.end(), entry) != slot.entries.end())
            return Novelty::repeated;
        if (time < first_ || (now > slots && time < now - slots)) return Novelty::outdated;
        if (slot.time != time) {
            clear(slot);
            slot.time = time;
        }
        if (slot.entries.size() >= CoreLimits::history_entries) return Novelty::crowded;
        slot.entries.push_back(std::move(entry));
        slot.bytes += bytes;
        bytes_ += bytes;
        while (bytes_ > CoreLimits::history_bytes) forget_oldest();
        return Novelty::news;
    }

    bool has(LamportTime time) const {
        const Slot& slot = slots_.at(time % slots);
        return slot.time == time && !slot.entries.empty();
    }

    static constexpr std::size_t slots = CoreLimits::history_slots;
    const std::array<Slot, slots>& all() const { return slots_; }

private:
    void clear(Slot& slot) {
        bytes_ -= std::exchange(slot.bytes, 0);
        slot.entries = {};
    }
    void forget_oldest() {
        Slot* oldest = nullptr;
        for (Slot& slot : slots_) {
            if (!slot.entries.empty() && (oldest == nullptr || slot.time < oldest->time)) oldest = &slot;
        }
        first_ = oldest->time + 1;
        clear(*oldest);
    }

    std::array<Slot, slots> slots_{};
    std::size_t bytes_ = 0;
    LamportTime first_ = 0;  // messages with an earlier Lamport time have been forgotten
};

}  // namespace memberlist::serf
