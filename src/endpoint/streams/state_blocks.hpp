// StateBlocks: caches the compressed parts of our member list while many peers ask for the list, as
// on a seed. Go compresses the whole list for each peer. Nothing is cached for a single push/pull.
// Not thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "memberlist/time.hpp"
#include "wire/lzw.hpp"

namespace memberlist::endpoint {

class StateBlocks {
public:
    static constexpr std::size_t members_min = 256;
    static constexpr Duration keep_time = std::chrono::milliseconds(250);

    // Returns the cache, or null if the list should be compressed as a whole. Call it once for each
    // list that is sent.
    std::shared_ptr<wire::LzwBlocks> take(TimePoint now, std::size_t members) {
        const bool is_in_burst = now < std::exchange(expiry_, now + keep_time);
        lists_in_burst_ = is_in_burst ? lists_in_burst_ + 1 : 1;
        if (lists_in_burst_ > 2 && members >= members_min && blocks_ == nullptr)
            blocks_ = std::make_shared<wire::LzwBlocks>();
        return blocks_;
    }
    void expire(TimePoint now) {
        if (now >= expiry_) blocks_.reset();
    }
    std::optional<TimePoint> next_deadline() const {
        return blocks_ != nullptr ? std::optional(expiry_) : std::nullopt;
    }

private:
    std::shared_ptr<wire::LzwBlocks> blocks_;
    std::size_t lists_in_burst_ = 0;
    TimePoint expiry_ = TimePoint::min();
};

}  // namespace memberlist::endpoint
