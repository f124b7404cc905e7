#include "files/saved_text.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>

#include "os/wipe.hpp"

namespace memberlist {

namespace {

using namespace std::string_view_literals;

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
constexpr char dos_end_of_file = '\x1a';

bool is_control_code(std::uint32_t code) {
    return code < ' ' && code != '\t' && code != '\n' && code != '\r';
}

// One of the encodings UTF-16 and UTF-32, with its byte order mark.
struct WideForm {
    std::string_view mark;
    bool is_big_endian = false;

    std::size_t width() const { return mark.size(); }
    std::size_t units(std::string_view bytes) const { return bytes.size() / width(); }

    std::uint32_t unit(std::string_view bytes, std::size_t index) const {
        std::uint32_t value = 0;
        for (std::size_t i = 0; i < width(); ++i) {
            const std::size_t at = index * width() + (is_big_endian ? i : width() - 1 - i);
            value = value << 8 | static_cast<unsigned char>(bytes[at]);
        }
        return value;
    }

    std::size_t ascii_units(std::string_view bytes) const {
        std::size_t count = 0;
        for (std::size_t i = 0; i < units(bytes); ++i) {
            if (const auto code = unit(bytes, i); code < 0x80 && !is_control_code(code)) ++count;
        }
        return count;
    }
};

// The byte order mark of UTF-32LE begins with that of UTF-16LE, so UTF-32LE must be tried first.
constexpr WideForm wide_forms[] = {
    {"\xff\xfe\0\0"sv, false}, {"\0\0\xfe\xff"sv, true}, {"\xff\xfe"sv, false}, {"\xfe\xff"sv, true}};

// Detects UTF-16 and UTF-32. Without a byte order mark, they are recognized only if all characters
// are ASCII, and there are too many of them for a coincidence.
std::optional<WideForm> wide_form_of(std::string_view bytes) {
    constexpr std::size_t units_min = 4;
    for (const WideForm& form : wide_forms) {
        if (bytes.starts_with(form.mark)) return form;
    }
    if (bytes.find('\0') == bytes.npos) return std::nullopt;
    for (const WideForm& form : wide_forms) {
        if (form.units(bytes) >= units_min && form.ascii_units(bytes) * form.width() == bytes.size())
            return form;
    }
    return std::nullopt;
}

void append_utf8(std::uint32_t code, std::string& text) {
    constexpr std::uint32_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned rest = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    text += static_cast<char>(leads[rest] | code >> (6 * rest));
    while (rest-- > 0) text += static_cast<char>(0x80 | (code >> (6 * rest) & 0x3f));
}

// Converts `bytes` to UTF-8 and appends them to `text`, up to the first invalid character. Returns
// whether all were valid.
bool append_wide(const WideForm& form, std::string_view bytes, std::string& text) {
    const auto is_in = [](std::uint32_t unit, std::uint32_t half) { return unit >> 10 == half >> 10; };
    constexpr std::uint32_t high = 0xd800;
    constexpr std::uint32_t low = 0xdc00;
    for (std::size_t i = 0; i < form.units(bytes); ++i) {
        std::uint32_t code = form.unit(bytes, i);
        if (is_in(code, high) && i + 1 < form.units(bytes) && is_in(form.unit(bytes, i + 1), low))
            code = 0x10000 + ((code - high) << 10) + (form.unit(bytes, ++i) - low);
        if (is_in(code, high) || is_in(code, low) || code > 0x10ffff) return false;
        append_utf8(code, text);
    }
    return bytes.size() % form.width() == 0;
}

// Turns each line break into "\n" and removes byte order marks, in place. Files that were
// concatenated can have a mark at the beginning of any line.
void unify_lines(std::string& text) {
    std::string_view rest = text;
    if (rest.ends_with(dos_end_of_file)) rest.remove_suffix(1);
    std::size_t size = 0;
    while (!rest.empty()) {
        if (rest.starts_with(utf8_mark) && (size == 0 || text[size - 1] == '\n')) {
            rest.remove_prefix(utf8_mark.size());
            continue;
        }
        // A file that was converted twice has "\r\r\n".
        const std::size_t length = rest.starts_with("\r\r\n") ? 3 : rest.starts_with("\r\n") ? 2 : 1;
        text[size++] = rest.front() == '\r' ? '\n' : rest.front();
        rest.remove_prefix(length);
    }
    os::wipe(std::span(text).subspan(size));
    text.resize(size);
}

// Whether each byte from 0x80 to 0x9f continues a UTF-8 sequence. Latin-1 has no letters there.
bool is_utf8_or_latin1(std::string_view bytes) {
    int expected = 0;
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        const bool continues = expected > 0 && byte >> 6 == 2;
        if (!continues && byte >= 0x80 && byte < 0xa0) return false;
        expected = continues      ? expected - 1
                   : byte > 0xf4  ? 0
                   : byte >= 0xf0 ? 3
                   : byte >= 0xe0 ? 2
                                  : byte >= 0xc2;
    }
    return true;
}

// Whether there is a carriage return that is not part of a line end. Pure ASCII text may end with
// one, because a shell strips only the line feed after it.
bool has_stray_return(std::string_view bytes) {
    const auto is_stray = [](char c, char next) { return c == '\r' && next != '\r' && next != '\n'; };
    const auto is_ascii = [](unsigned char c) { return c < 0x80; };
    return std::adjacent_find(bytes.begin(), bytes.end(), is_stray) != bytes.end() ||
           (bytes.ends_with('\r') && !std::all_of(bytes.begin(), bytes.end(), is_ascii));
}

}  // namespace

Result<std::string> decode_text(std::string bytes) {
    const auto refuse = [&bytes](std::size_t offset, const std::string& why) {
        Error error{Errc::invalid_argument, line_at(bytes, offset) + why + "; save the file as UTF-8 text"};
        os::wipe(bytes);
        return error;
    };
    if (const auto form = wide_form_of(bytes)) {
        std::string text;
        // Reserve the maximum: growing would leave a copy of a secret in freed memory.
        text.reserve(2 * bytes.size());
        const bool is_valid = append_wide(*form, bytes, text);
        os::wipe(bytes);
        bytes.swap(text);
        if (!is_valid) return refuse(bytes.size(), " is invalid UTF-" + std::to_string(8 * form->width()));
    }
    unify_lines(bytes);
    if (const auto zero = bytes.find('\0'); zero != bytes.npos)
        return refuse(zero, " has a zero byte, as UTF-16 and binary files do");
    return bytes;
}

bool is_text(std::string_view bytes) {
    const auto has_controls = [](std::string_view text) {
        return std::any_of(text.begin(), text.end(), [](unsigned char c) { return is_control_code(c); });
    };
    const auto form = wide_form_of(bytes);
    if (!form) return !has_controls(bytes) && !has_stray_return(bytes) && is_utf8_or_latin1(bytes);
    // Almost any bytes are valid UTF-16, so a byte order mark alone does not prove that this is
    // text.
    const bool ends_line = form->unit(bytes, form->units(bytes) - 1) == '\n';
    if (!ends_line && 2 * form->ascii_units(bytes) <= form->units(bytes)) return false;
    std::string text;
    text.reserve(2 * bytes.size());
    const bool is_plain = append_wide(*form, bytes, text) && !has_controls(text);
    os::wipe(text);
    return is_plain;
}

void blank_comments(std::string& text) {
    bool is_comment = false;
    for (char& c : text) {
        is_comment = c == '#' || (is_comment && c != '\n');
        if (is_comment) c = ' ';
    }
}

std::string_view trimmed(std::string_view text) {
    // The last three: no-break space, zero-width space, byte order mark.
    constexpr std::string_view blanks[] = {" ", "\t", "\n", "\r", "\xc2\xa0", "\xe2\x80\x8b", utf8_mark};
    for (std::size_t before = 0; before != text.size();) {
        before = text.size();
        for (const std::string_view blank : blanks) {
            if (text.starts_with(blank)) text.remove_prefix(blank.size());
            if (text.ends_with(blank)) text.remove_suffix(blank.size());
        }
    }
    return text;
}

Result<std::string> only_line(std::string_view text) {
    const std::string_view line = trimmed(text);
    if (line.empty()) return Error{Errc::invalid_argument, "the file is empty"};
    const std::size_t end = line.find('\n');
    if (end == line.npos) return std::string(line);
    const auto second = static_cast<std::size_t>(trimmed(line.substr(end)).data() - text.data());
    return Error{Errc::invalid_argument,
                 "the file must have one line, but there is more in " + line_at(text, second)};
}

std::string line_at(std::string_view text, std::size_t offset) {
    const std::string_view before = text.substr(0, offset);
    return "line " + std::to_string(1 + std::count(before.begin(), before.end(), '\n'));
}

}  // namespace memberlist
