#include "files/saved_text.hpp"

#include <algorithm>
#include <locale>

#include "base/plain_text.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/text.hpp"
#include "os/wipe.hpp"

namespace memberlist {

namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
constexpr char dos_end_of_file = '\x1a';

// Wipes `text`, and returns the error for what is wrong at `offset`.
Error refuse(std::string& text, std::size_t offset, const char* why) {
    Error error{Errc::invalid_argument, line_at(text, offset) + why + "; save the file as UTF-8 text"};
    os::wipe(text);
    return error;
}

// Converts bytes that begin with the byte order mark of UTF-16. Uses the facet, because it writes
// into our buffer, and thus leaves no copy of a secret behind.
Result<std::string> from_utf16(std::string bytes) {
    const std::size_t high = bytes.front() == '\xfe' ? 0 : 1;
    std::u16string units(bytes.size() / 2, 0);
    for (std::size_t i = 0; i < units.size(); ++i)
        units[i] =
            static_cast<char16_t>(as_bytes(bytes)[2 * i + high] << 8U | as_bytes(bytes)[2 * i + 1 - high]);

    std::string text(3 * units.size(), '\0');
    auto* const begin = reinterpret_cast<char8_t*>(text.data());
    char8_t* end = begin;
    const char16_t* unread = nullptr;
    std::mbstate_t state{};
    std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic())
        .out(state, units.data(), units.data() + units.size(), unread, begin, begin + text.size(), end);
    text.resize(static_cast<std::size_t>(end - begin));
    const bool is_whole = unread == units.data() + units.size() && bytes.size() % 2 == 0;

    os::wipe(bytes);
    os::wipe(std::span(reinterpret_cast<char*>(units.data()), 2 * units.size()));
    if (!is_whole) return refuse(text, text.size(), " is invalid UTF-16");
    return text;
}

// Only a byte order mark shows another encoding; nothing is guessed from the content.
Result<std::string> as_utf8(std::string bytes) {
    const bool is_utf16 = bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff");
    Result<std::string> text = is_utf16 ? from_utf16(std::move(bytes)) : std::move(bytes);
    if (const std::size_t zero = text ? text->find('\0') : std::string::npos; zero != std::string::npos)
        return refuse(*text, zero,
                      " has a zero byte, as binary files, UTF-32 and UTF-16 without a byte order mark do");
    return text;
}

// Whether `text`, which is UTF-8, begins with a control character other than a tab or a line end.
// A carriage return ends a line before a line feed, and at the end, where a shell has cut that off.
bool begins_with_control(std::string_view text) {
    const BytesView bytes = as_bytes(text);
    if (text.front() == '\r') return text.size() > 1 && text[1] != '\r' && text[1] != '\n';
    if (bytes[0] == 0xc2) return bytes[1] < 0xa0;
    return (bytes[0] < ' ' && text.front() != '\t' && text.front() != '\n') || bytes[0] == 0x7f;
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

}  // namespace

Result<std::string> decode_text(std::string bytes) {
    auto text = as_utf8(std::move(bytes));
    if (text) unify_lines(*text);
    return text;
}

Result<std::string> decode_plain_text(std::string bytes) {
    auto text = as_utf8(std::move(bytes));
    if (!text) return text;
    std::string valid = render_text(*text, text->size(), TextForm::utf8);
    const auto valid_bytes =
        static_cast<std::size_t>(std::ranges::mismatch(*text, valid).in1 - text->begin());
    const bool is_utf8 = valid == *text;
    os::wipe(valid);
    if (!is_utf8) return refuse(*text, valid_bytes, " is not UTF-8");
    for (std::size_t i = 0; i < text->size(); ++i) {
        if (!begins_with_control(std::string_view(*text).substr(i))) continue;
        const bool is_return = (*text)[i] == '\r';
        return refuse(*text, i, is_return ? " ends with CR, but no LF" : " has a control character");
    }
    unify_lines(*text);
    return text;
}

void blank_comments(std::string& text) {
    bool is_comment = false;
    for (char& c : text) {
        is_comment = c == '#' || (is_comment && c != '\n');
        if (is_comment) c = ' ';
    }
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
