#include "agent/commands/answer_text.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <tuple>

#include "agent/commands/exact_answer.hpp"
#include "base/plain_text.hpp"
#include "io/standard_streams.hpp"
#include "memberlist/text.hpp"
#include "text/json_output.hpp"
#include "text/text_table.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t cell_bytes_max = 64;

// Returns how many bytes a cell of this column may show. Tags and query answers are not cut,
// because the user has asked for them, and the protocol limits their size.
std::size_t cell_bytes(const std::string& column) {
    // A note needs more room, because a service check's result comes after its URL.
    if (column == "note") return message_bytes_shown;
    return column == "tags" || column == "answer" ? std::numeric_limits<std::uint16_t>::max()
                                                  : cell_bytes_max;
}

std::string shown_text(const std::string& text, std::size_t limit, TextForm form = TextForm::field) {
    return text.empty() ? "-" : tools::readable_text(text, limit, form);
}

// A list becomes "1,2", and an object "role=web,zone=a".
std::string shown(const Json& value, std::size_t limit, TextForm form = TextForm::field) {
    if (value.is_number() || value.is_boolean()) return value.dump();
    if (value.empty()) return "-";
    if (value.is_string()) return shown_text(value.get_ref<const std::string&>(), limit, form);
    std::string text;
    for (auto entry = value.begin(); entry != value.end(); ++entry) {
        if (!text.empty()) text += ',';
        if (value.is_object()) text.append(shown_text(entry.key(), limit)) += '=';
        text += entry->is_string() ? tools::readable_text(entry->get_ref<const std::string&>(), limit, form)
                                   : shown(*entry, limit);
    }
    return text;
}

std::string line_of(const std::string& name, const Json& value) {
    return render_text(name, message_bytes_shown, TextForm::printable) + ": " +
           shown(value, message_bytes_shown, TextForm::sentence);
}

bool is_table(const Json& value) {
    return value.is_array() &&
           std::all_of(value.begin(), value.end(), [](const Json& row) { return row.is_object(); });
}

std::string cell_of(const Json& row, const std::string& column) {
    if (!row.contains(column)) return "-";
    const Json& value = row[column];
    const std::size_t limit = cell_bytes(column);
    // When a hex or base64 field is cut, show the size of the decoded bytes, not of the encoded
    // text.
    if (const auto bytes = decoded_field(row, column)) {
        const auto& text = value.get_ref<const std::string&>();
        if (text.size() > limit)
            return render_text(text.substr(0, limit) + "… " + std::to_string(bytes->size()) + " bytes",
                               message_bytes_shown, TextForm::field);
    }
    return shown(value, limit, column == "note" ? TextForm::sentence : TextForm::field);
}

// Returns `object` with exact bytes. Few objects need a change, so only those are copied to
// `copies`.
const Json& exact_of(const Json& object, std::deque<Json>& copies) {
    return has_encoded_fields(object) ? copies.emplace_back(with_exact_bytes(object)) : object;
}

void add_table(const Json& table, std::vector<std::string>& lines) {
    if (table.empty()) return;
    std::deque<Json> copies;
    std::vector<std::reference_wrapper<const Json>> rows;
    for (const Json& row : table) rows.emplace_back(exact_of(row, copies));
    Json columns = Json::object();  // some rows have more fields than others
    for (const Json& row : rows) {
        for (auto field = row.begin(); field != row.end(); ++field) columns[field.key()] = nullptr;
    }
    std::vector<tools::TextRow> cells(1);
    for (const auto& [name, value] : columns.items()) {
        std::string heading = render_text(name, cell_bytes_max, TextForm::printable);
        std::transform(heading.begin(), heading.end(), heading.begin(),
                       [](char c) { return c == '_' ? ' ' : std::toupper(c); });
        cells.front().push_back(heading);
    }
    for (const Json& row : rows) {
        tools::TextRow& line = cells.emplace_back();
        line.reserve(columns.size());
        for (auto column = columns.begin(); column != columns.end(); ++column)
            line.push_back(cell_of(row, column.key()));
    }
    for (std::string& line : tools::text_table(cells)) lines.push_back(std::move(line));
}

void add_list(const std::string& name, const Json& values, std::vector<std::string>& lines) {
    if (values.empty()) return;
    lines.push_back(name + ":");
    for (const Json& value : values)
        lines.push_back("  " + shown(value, message_bytes_shown, TextForm::sentence));
}

// Whether the JSON is nested at most eight levels deep. Checking the depth with the parser's own
// callback would take time quadratic in the number of members.
bool has_few_levels(std::string_view json) {
    constexpr int levels_max = 8;
    int levels = 0;
    bool is_in_text = false;
    for (std::size_t i = 0; i < json.size() && levels <= levels_max; ++i) {
        if (json[i] == '"') is_in_text = !is_in_text;
        if (!is_in_text && (json[i] == '[' || json[i] == '{')) ++levels;
        if (!is_in_text && (json[i] == ']' || json[i] == '}')) --levels;
        if (json[i] == '\\') ++i;
    }
    return levels <= levels_max;
}

}  // namespace

Result<Json> parse_answer(std::string_view text) {
    Json answer = has_few_levels(text) ? Json::parse(text, nullptr, false) : Json();
    if (answer.is_object()) return answer;
    return Error{Errc::malformed_message, "the agent's answer has an unexpected form"};
}

std::vector<std::string> answer_lines(const Json& answer) {
    std::vector<std::string> lines;
    std::deque<Json> copies;
    for (const auto& [field, value] : exact_of(answer, copies).items()) {
        const std::string name = render_text(field, cell_bytes_max, TextForm::printable);
        if (is_table(value)) {
            if (!lines.empty() && !value.empty()) lines.push_back(name + ":");
            add_table(value, lines);
        } else if (value.is_array()) {
            add_list(name, value, lines);
        } else if (value.is_object()) {
            for (const auto& [inner, count] : value.items())
                lines.push_back(line_of(name + "." + inner, count));
        } else {
            lines.push_back(line_of(name, value));
        }
    }
    return lines;
}

void print_note(const std::string& line) { std::ignore = tools::write_all(STDERR_FILENO, line + '\n'); }

void print_warning(const std::string& text) { print_note(line_of("warning", text)); }

void print_answer(const Json& answer, PrintAnswer lines, PrintAnswer notes, bool as_json) {
    if (answer.contains("warning")) print_warning(answer.value("warning", ""));
    if (as_json) return tools::print_line(tools::json_text(answer));
    if (const auto all = lines(answer); !all.empty()) tools::print_line(joined(all, "\n"));
    if (notes == nullptr) return;
    for (const std::string& line : notes(answer)) print_note(line);
}

}  // namespace memberlist::agent
