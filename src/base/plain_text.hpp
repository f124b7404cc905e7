// Small operations on text that do not depend on the locale. They are all in this header, because
// Serf, Consul's client and the tools need them too, and the shared library does not export them.
#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace memberlist {

// Parses the whole of `text` as a decimal number.
template <class Number>
std::optional<Number> parse_number(std::string_view text) {
    Number number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return number;
}

// Changes only the letters of ASCII.
inline std::string in_lower_case(std::string_view text) {
    std::string lower(text);
    for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return lower;
}

// Returns `text` without white space at either end, including the invisible kinds that are copied
// from web pages: the no-break space, the zero-width space and the byte order mark.
inline std::string_view trimmed(std::string_view text) {
    constexpr std::string_view blanks[] = {" ",  "\t",       "\n",           "\v",          "\f",
                                           "\r", "\xc2\xa0", "\xe2\x80\x8b", "\xef\xbb\xbf"};
    for (std::size_t before = 0; before != text.size();) {
        before = text.size();
        for (const std::string_view blank : blanks) {
            if (text.starts_with(blank)) text.remove_prefix(blank.size());
            if (text.ends_with(blank)) text.remove_suffix(blank.size());
        }
    }
    return text;
}

// Returns the `text_of` each item, with `separator` between them.
template <class Items, class TextOf = std::identity>
std::string joined(const Items& items, std::string_view separator, TextOf text_of = {}) {
    std::string all;
    std::string_view before;
    for (const auto& item : items) {
        all.append(before).append(std::invoke(text_of, item));
        before = separator;
    }
    return all;
}

// Returns a text such as "1 stream" or "2 streams".
inline std::string counted(std::uint64_t count, std::string_view noun) {
    return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

}  // namespace memberlist
