#include "text/text_table.hpp"

#include <algorithm>
#include <string_view>

#include "text/character.hpp"
#include "text/json_output.hpp"

namespace memberlist::tools {

namespace {

// The non-ASCII characters that are shown as they are: letters and signs, but no blanks, no
// invisible fillers, and no right-to-left scripts, which would reverse a row.
constexpr CharacterRange visible_ranges[] = {{0xa1, 0xac},     {0xae, 0x34e},    {0x370, 0x58f},
                                             {0x900, 0x10ff},  {0x1e00, 0x1fff}, {0x2010, 0x2027},
                                             {0x20a0, 0x20bf}, {0x3001, 0x30ff}, {0x3400, 0x9fff},
                                             {0xac00, 0xd7a3}, {0xff01, 0xff60}};
constexpr CharacterRange wide_ranges[] = {{0x3001, 0xff60}};
constexpr CharacterRange accent_ranges[] = {{0x300, 0x36f}};

// Returns the width of `text` in columns of a terminal.
std::size_t characters(std::string_view text) {
    if (is_plain_text(text)) return text.size();
    std::size_t columns = 0;
    for (Character next; !text.empty(); text.remove_prefix(next.bytes)) {
        next = first_character(text);
        if (!next.is_in(accent_ranges)) columns += next.is_in(wide_ranges) ? 2U : 1U;
    }
    return columns;
}

}  // namespace

std::string readable_text(std::string_view text, std::size_t limit, TextForm form) {
    if (text.size() > limit || is_plain_text(text) || render_text(text, limit, TextForm::utf8) != text)
        return render_text(text, limit, form);
    // `masked` is `text` with an "x" for each visible non-ASCII character. If render_text() leaves
    // `masked` unchanged, `text` needs no quotes.
    std::string masked;
    std::string escaped;
    Character next;
    for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(next.bytes)) {
        next = first_character(rest);
        const std::string_view bytes = rest.substr(0, next.bytes);
        const std::string one = render_text(bytes, bytes.size(), TextForm::quoted);
        masked += next.is_in(visible_ranges) ? "x" : bytes;
        escaped += next.is_in(visible_ranges) ? bytes : std::string_view(one).substr(1, one.size() - 2);
    }
    return render_text(masked, limit, form) == masked ? std::string(text) : '"' + escaped + '"';
}

std::vector<std::string> text_table(
    const std::vector<TextRow>& rows,
    const std::function<std::string(std::size_t column, const std::string& cell)>& decorate) {
    std::vector<std::size_t> widths(rows.front().size());
    for (const TextRow& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], characters(row[i]));
    }
    std::vector<std::string> lines;
    for (const TextRow& row : rows) {
        std::string& line = lines.emplace_back();
        for (std::size_t i = 0; i < row.size(); ++i) {
            line += decorate && lines.size() > 1 ? decorate(i, row[i]) : row[i];
            if (i + 1 < row.size()) line.append(widths[i] - characters(row[i]) + 2, ' ');
        }
    }
    return lines;
}

}  // namespace memberlist::tools
