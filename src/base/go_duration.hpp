// Durations as Go writes and reads them: "300ms", "1.5h", "24h0m0s".
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "memberlist/time.hpp"

namespace memberlist {

namespace go_duration {

// Removes and returns the characters at the front of `text` that are, or are not, in `set`.
inline std::string_view take(std::string_view& text, std::string_view set, bool are_in_set) {
    const auto end = are_in_set ? text.find_first_not_of(set) : text.find_first_of(set);
    const std::string_view front = text.substr(0, end);
    text.remove_prefix(front.size());
    return front;
}

// Returns 0 for an unknown unit.
inline std::int64_t nanoseconds_of(std::string_view unit) {
    constexpr std::int64_t second = 1'000'000'000;
    if (unit == "ns") return 1;
    if (unit == "us" || unit == "\xc2\xb5s" || unit == "\xce\xbcs") return 1'000;  // micro, mu
    if (unit == "ms") return 1'000'000;
    if (unit == "s") return second;
    if (unit == "m") return 60 * second;
    return unit == "h" ? 3'600 * second : 0;
}

// Removes one number and its unit from the front of `text`, and returns their value in nanoseconds.
// Returns nothing if they are invalid or exceed `most` nanoseconds.
inline std::optional<std::int64_t> take_term(std::string_view& text, std::int64_t most) {
    constexpr std::string_view digits = "0123456789";
    const std::string_view whole = take(text, digits, true);
    if (text.starts_with('.')) text.remove_prefix(1);
    const std::string_view fraction = take(text, digits, true);
    const std::int64_t unit = nanoseconds_of(take(text, "0123456789.", false));
    if (unit == 0 || (whole.empty() && fraction.empty())) return std::nullopt;
    std::int64_t count = 0;
    for (const char digit : whole) {
        if (count > most / 10 || count * 10 > most / unit - (digit - '0')) return std::nullopt;
        count = count * 10 + (digit - '0');
    }
    std::int64_t part = 0;
    std::for_each(fraction.rbegin(), fraction.rend(),
                  [&](char digit) { part = (part + (digit - '0') * unit) / 10; });
    if (part > most - count * unit) return std::nullopt;
    return count * unit + part;
}

}  // namespace go_duration

// Go: time.ParseDuration. Returns nothing if the text is invalid or the duration does not fit.
inline std::optional<Duration> parse_go_duration(std::string_view text) {
    const bool is_negative = text.starts_with('-');
    if (is_negative || text.starts_with('+')) text.remove_prefix(1);
    if (text == "0") return Duration::zero();
    if (text.empty()) return std::nullopt;
    std::int64_t sum = 0;
    while (!text.empty()) {
        const auto term = go_duration::take_term(text, INT64_MAX - sum);
        if (!term) return std::nullopt;
        sum += *term;
    }
    return std::chrono::nanoseconds(is_negative ? -sum : sum);
}

}  // namespace memberlist
