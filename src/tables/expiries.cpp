#include "tables/expiries.hpp"

#include "base/assert.hpp"

namespace memberlist::tables {

Result<void> check_ttl(Duration ttl) {
    constexpr Duration year = std::chrono::hours(24 * 365);
    if (ttl >= std::chrono::milliseconds(1) && ttl <= year) return {};
    return Error{Errc::invalid_argument, "a time to live must be between a millisecond and a year"};
}

Result<void> Expiries::set_after(Write write, std::string_view key, std::optional<TimePoint> end) {
    // The expiry is allocated before the write. If memory ran out after the write, the entry would
    // never expire.
    Expiries added;
    if (end) {
        const auto entry = added.by_time_.emplace(*end, key);
        added.by_key_.emplace(entry->second, entry);
    }
    if (auto written = write(); !written) return written;
    remove(key);
    by_time_.merge(added.by_time_);
    by_key_.merge(added.by_key_);
    MEMBERLIST_ASSERT(by_key_.size() == by_time_.size());
    return {};
}

void Expiries::remove(std::string_view key) {
    if (const auto found = by_key_.extract(key)) by_time_.erase(found.mapped());
}

std::optional<std::string> Expiries::first_due(TimePoint now) const {
    if (now < next_deadline()) return std::nullopt;
    return by_time_.begin()->second;
}

}  // namespace memberlist::tables
