// Expiries: the times at which our own entries with a time to live expire.
//
// Only the writer knows these times, and it erases the entries itself, so no clocks are compared.
// Holds at most one time per entry. Not thread-safe.
//
// What always holds: `by_time_` and `by_key_` list the same keys, each once.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/function_ref.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::tables {

// Fails with `invalid_argument` unless `ttl` is between a millisecond and a year.
Result<void> check_ttl(Duration ttl);

class Expiries {
public:
    using Write = FunctionRef<Result<void>()>;

    // Calls `write`. If the write succeeds, `key` will expire at `end`, or never if there is no
    // `end`. If the write fails, or memory runs out, the entry and its expiry both stay as they
    // were.
    Result<void> set_after(Write write, std::string_view key, std::optional<TimePoint> end);
    // The key that expired first, if any has.
    std::optional<std::string> first_due(TimePoint now) const;
    TimePoint next_deadline() const { return by_time_.empty() ? TimePoint::max() : by_time_.begin()->first; }

private:
    using ByTime = std::multimap<TimePoint, std::string>;

    void remove(std::string_view key);

    ByTime by_time_;
    std::map<std::string_view, ByTime::iterator> by_key_;  // points into `by_time_`
};

}  // namespace memberlist::tables
