#include "text/text_codec.hpp"

#include <algorithm>

#include "base/go_duration.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

Result<Duration> parse_duration(std::string_view text) {
    // The limit is low enough that adding it to the current time cannot overflow.
    constexpr Duration longest = std::chrono::hours(1'000'000);
    const auto time = parse_go_duration(text);
    if (time && *time >= std::chrono::milliseconds(1) && *time <= longest) return *time;
    return Error{Errc::invalid_argument,
                 "must be a duration from 1ms to 1000000h, such as 500ms, 1.5s or 1m30s" + but_not(text)};
}

Result<Duration> parse_seconds_or_duration(std::string_view text) {
    const bool is_plain = text.find_first_not_of("0123456789.") == text.npos;
    if (auto time = parse_duration(std::string(text) + (is_plain ? "s" : ""))) return time;
    return Error{Errc::invalid_argument,
                 "must be seconds or a duration from 1ms to 1000000h, such as 0.2 or 500ms" + but_not(text)};
}

// An absolute path of 32 letters and slashes is valid base64 of 24 bytes, too. So a text that
// starts with a slash counts as a key only if it ends in padding.
bool has_form_of_key(std::string_view text) {
    return parse_key(text) && (!text.starts_with('/') || text.ends_with('='));
}

std::string but_not(std::string_view text) {
    if (has_form_of_key(text)) return ", not <a key>";
    constexpr std::size_t bytes_shown = 254 + 6;  // the longest DNS name, and a port
    return text.size() <= bytes_shown ? ", not " + render_text(text, bytes_shown, TextForm::quoted) : "";
}

}  // namespace memberlist::tools
