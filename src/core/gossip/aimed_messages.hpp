// AimedMessages: remembers which messages a member has got: our successor in the ring, or we.
//
// Messages are identified by their bytes, because the application's messages have no id. A short
// hash of each overwrites the one in its slot. So a few are forgotten early, which costs only a
// second copy for the successor. Not thread-safe.
#pragma once

#include <array>
#include <span>
#include <utility>
#include <vector>

#include "base/keyed_hash.hpp"
#include "core/state/member_table.hpp"

namespace memberlist::core {

class AimedMessages {
public:
    // Records that `successor` gets `message`, and returns false if that was recorded already.
    bool add(MemberId successor, BytesView message) {
        const std::uint64_t hash = hash_of(successor, message);
        return std::exchange(slot_of(hash), digest_of(hash)) != digest_of(hash);
    }
    bool contains(MemberId member, BytesView message) {
        const std::uint64_t hash = hash_of(member, message);
        return slot_of(hash) == digest_of(hash);
    }

    // Makes room for the tens of thousands of messages of a backlog, until the next clear().
    void widen() {
        if (!many_.empty()) return;
        many_.reserve(many_slots);
        // With the small table repeated, each known message is found in its new slot.
        while (many_.size() < many_slots) many_.insert(many_.end(), few_.begin(), few_.end());
    }

    void clear() {
        ++salt_;
        if (!many_.empty()) many_ = std::vector<Digest>();
    }

private:
    using Digest = std::uint16_t;
    static constexpr std::size_t few_slots = 1'024;
    static constexpr std::size_t many_slots = 64 * few_slots;

    std::uint64_t hash_of(MemberId member, BytesView message) const {
        return siphash::hash<1, 3>({salt_, static_cast<std::uint64_t>(member)}, as_text(message));
    }
    static Digest digest_of(std::uint64_t hash) { return static_cast<Digest>(hash >> 48); }
    Digest& slot_of(std::uint64_t hash) {
        return many_.empty() ? few_[hash % few_slots] : many_[hash % many_slots];
    }

    std::array<Digest, few_slots> few_{};
    std::vector<Digest> many_;  // replaces `few_`, unless it is empty
    std::uint64_t salt_ = 0;    // changing it invalidates all hashes
};

}  // namespace memberlist::core
