#include "debug/hex_text.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/plain_text.hpp"
#include "files/saved_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

namespace {

constexpr std::string_view any_hex_digit = "0123456789abcdefABCDEF";
constexpr std::string_view hex_blanks = " \t\r\n\v\f";
constexpr std::string_view hex_punctuation = ",:;-[]\"'";
constexpr auto nowhere = std::string_view::npos;

std::string_view leading(std::string_view text, std::string_view set) {
    return text.substr(0, text.find_first_not_of(set));
}

// Overwrites comments, and the declaration around an array, with blanks. Nothing is removed, so
// that errors can give positions in the original text.
std::string without_decoration(std::string_view original) {
    std::string text(original);
    const auto blank = [&text](std::size_t from, std::size_t to) {
        for (std::size_t i = from; i < std::min(to, text.size()); ++i) text[i] = text[i] == '\n' ? '\n' : ' ';
    };
    for (std::size_t at = 0; (at = text.find_first_of("#/", at)) != nowhere; ++at) {
        if (text[at] == '#' || text[at + 1] == '/') {
            blank(at, text.find('\n', at));
        } else if (text[at + 1] == '*') {
            const std::size_t end = text.find("*/", at + 2);
            if (end == nowhere) break;
            blank(at, end + 2);
        }
    }
    const std::size_t open = text.find('{');
    const std::size_t close = text.find('}', open);
    if (close != nowhere && text.rfind('{') == open && text.find("0x", open) < close) {
        blank(0, open + 1);
        blank(close, nowhere);
    }
    return text;
}

Error hex_error_at(std::string_view text, std::size_t at, const std::string& what) {
    const std::size_t line_start = text.substr(0, at).rfind('\n') + 1;
    const bool has_lines = trimmed(text).find('\n') != nowhere || line_start > 0;
    return {Errc::invalid_argument, (has_lines ? line_at(text, at) + ": " : "") + what + " at character " +
                                        std::to_string(at - line_start + 1) + ": " +
                                        render_text(text.substr(at, 1), 1, TextForm::quoted)};
}

// --- dumps ---

struct DumpLine {
    std::string_view offset;
    bool has_colon = false;
    std::string_view rest;  // begins with a blank, if it is not empty
};

std::optional<DumpLine> split_dump_line(std::string_view line) {
    line = trimmed(line);
    if (line.starts_with("0x")) line.remove_prefix(2);
    DumpLine parts{.offset = leading(line, any_hex_digit), .rest = {}};
    parts.rest = line.substr(parts.offset.size());
    parts.has_colon = parts.rest.starts_with(':');
    if (parts.has_colon) parts.rest.remove_prefix(1);
    if (parts.offset.size() < 4 || (!parts.rest.empty() && leading(parts.rest, hex_blanks).empty()))
        return std::nullopt;
    return parts;
}

std::optional<std::uint64_t> offset_value(std::string_view digits, int base = 16) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
    if (error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
    return value;
}

// Removes and returns the next line that is neither blank nor a comment. Empty at the end.
std::string_view take_dump_line(std::string_view& text) {
    while (!text.empty()) {
        const std::size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
        const std::string_view line = trimmed(text.substr(0, end));
        text.remove_prefix(end);
        if (!line.empty() && !line.starts_with('#')) return line;
    }
    return {};
}

std::size_t first_group_digits(const DumpLine& line) {
    return leading(trimmed(line.rest), any_hex_digit).size();
}

// Whether the line shows 16-bit words instead of bytes. Without options, hexdump and od print such
// words, in the byte order of their host or in octal.
bool has_words(const DumpLine& line) {
    const std::size_t group = first_group_digits(line);
    return !line.has_colon && (line.offset.size() == 7 ? group > 2 : line.offset.size() == 6 && group == 4);
}

// Whether `text` is a dump with offsets. An offset looks like hexadecimal bytes, so the first
// number counts as an offset only if a colon follows it, or if the numbers start at zero or rise by
// 16 and are grouped differently from the digits after them.
bool is_dump(std::string_view text) {
    const auto first = split_dump_line(take_dump_line(text));
    if (!first || first_group_digits(*first) == 0) return false;
    if (first->has_colon) return true;
    const auto start = offset_value(first->offset);
    if (!start || (first_group_digits(*first) != 2 && !has_words(*first))) return false;
    const auto second = split_dump_line(take_dump_line(text));
    return *start == 0 || (second && offset_value(second->offset) == *start + 16);
}

// Appends the bytes of one line of a dump, and stops at the column that shows them as text. That
// column is recognized only by the gap before it, of two blanks or more. The exception is the two
// blanks that some programs put after the eighth of 16 single bytes.
bool append_dump_bytes(std::string_view rest, Bytes& bytes) {
    const std::size_t before = bytes.size();
    for (std::size_t groups = 0; !rest.empty(); ++groups) {
        const std::string_view gap = leading(rest, hex_blanks);
        rest.remove_prefix(gap.size());
        const bool is_middle = gap == "  " && groups == 8 && bytes.size() - before == 8;
        if (groups > 0 && gap != " " && !is_middle) break;
        const std::string_view word = rest.substr(0, rest.find_first_of(hex_blanks));
        const auto group = parse_hex(word);
        if (!group) return word.starts_with('|') || word.starts_with('>');
        append(bytes, *group);
        rest.remove_prefix(word.size());
    }
    return true;
}

Result<Bytes> parse_dump(std::string_view text) {
    Bytes bytes;
    std::optional<std::uint64_t> start;
    std::string_view rest = text;
    for (auto line = take_dump_line(rest); !line.empty(); line = take_dump_line(rest)) {
        const auto refuse = [&](const std::string& why) {
            const auto at = static_cast<std::size_t>(line.data() - text.data());
            return Error{Errc::invalid_argument, line_at(text, at) + ": " + why};
        };
        if (line == "*") return refuse("the dump leaves out repeated lines; make it with -v");
        const auto parts = split_dump_line(line);
        if (!parts) return refuse("a line of a dump must begin with an offset");
        if (has_words(*parts))
            return refuse("the dump has words instead of bytes; use hexdump -C or od -t x1");
        if (!start) start = offset_value(parts->offset);
        const std::uint64_t expected = start.value_or(0) + bytes.size();
        const auto fits = [&](int base) { return offset_value(parts->offset, base) == expected; };
        if (!fits(16) && !fits(8) && !fits(10))
            return refuse("the offset does not match the " + std::to_string(bytes.size()) +
                          " bytes before it; give one whole packet, or one side of a stream");
        if (!append_dump_bytes(parts->rest, bytes)) return refuse("not hexadecimal after the offset");
    }
    return bytes;
}

}  // namespace

Result<Bytes> parse_hex_list(std::string_view text) {
    const std::string clean = without_decoration(text);
    // If the text has prefixes or punctuation, each group of digits must make whole bytes.
    // Otherwise decimal numbers, or text between escapes, would be accepted as hexadecimal.
    const bool has_groups = clean.find_first_of("xX,:;-[") != nowhere;
    const bool has_escapes = clean.find("\\x") != nowhere;
    std::string digits;
    for (std::size_t at = 0; at < clean.size();) {
        if (hex_blanks.find(clean[at]) != nowhere || hex_punctuation.find(clean[at]) != nowhere) {
            ++at;
            continue;
        }
        const std::string_view rest = std::string_view(clean).substr(at);
        const bool is_escape = rest.starts_with("\\x");
        const std::size_t prefix = is_escape || rest.starts_with("0x") || rest.starts_with("0X") ? 2 : 0;
        std::string_view group = leading(rest.substr(prefix), any_hex_digit);
        if (is_escape) group = group.substr(0, 2);
        if (group.empty() || has_escapes != is_escape) return hex_error_at(text, at, "not hexadecimal");
        const bool is_by_colon = (at > 0 && clean[at - 1] == ':') || rest.substr(1).starts_with(':');
        if (group.size() == 1 && (prefix > 0 || is_by_colon)) {
            digits += '0';
        } else if (has_groups && group.size() % 2 != 0) {
            return hex_error_at(text, at, "an odd number of hexadecimal digits");
        }
        digits += group;
        at += prefix + group.size();
    }
    return parse_hex(digits);
}

Result<Bytes> parse_hex_list_or_dump(std::string_view text) {
    return is_dump(text) ? parse_dump(text) : parse_hex_list(text);
}

}  // namespace memberlist::tools
