// Text from command lines and files: numbers, durations, and how errors quote it.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::tools {

// Parses Go's forms, such as "500ms", "1.5s" or "1h30m", from one millisecond to a million hours.
Result<Duration> parse_duration(std::string_view text);

// Like parse_duration(), but also takes a plain number of seconds, such as "0.2", as ping(8) does.
Result<Duration> parse_seconds_or_duration(std::string_view text);

// The end of an error about a value: `, not "text"`, or nothing if the text is long.
std::string but_not(std::string_view text);

// Whether `text` could be an encryption key in base64. Error messages never quote such a text.
bool has_form_of_key(std::string_view text);

}  // namespace memberlist::tools
