#include "agent/commands/answer_text.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "common/standard_streams.hpp"
#include "common/text_table.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t cell_bytes_max = 64;

// Tags and the answers to a query are what the user has asked for, and the protocol limits them.
std::size_t cell_bytes(const std::string& column) {
    return column == "tags" || column == "answer" ? std::numeric_limits<std::uint16_t>::max()
                                                  : cell_bytes_max;
}

std::string shown(const Json& value, std::size_t limit) {
    if (!value.is_string()) return render_text(json_text(value), limit, TextForm::utf8);
    const auto& text = value.get_ref<const std::string&>();
    return text.empty() ? "-" : render_text(text, limit, TextForm::field);
}

bool is_table(const Json& value) {
    return value.is_array() &&
           std::all_of(value.begin(), value.end(), [](const Json& row) { return row.is_object(); });
}

void add_table(const Json& rows, std::vector<std::string>& lines) {
    if (rows.empty()) return;
    Json columns = Json::object();  // some rows have more fields than others
    for (const Json& row : rows) columns.update(row);
    std::vector<tools::TextRow> cells(1);
    for (const auto& [name, value] : columns.items()) {
        std::string heading = name;
        std::transform(heading.begin(), heading.end(), heading.begin(),
                       [](char c) { return c == '_' ? ' ' : std::toupper(c); });
        cells.front().push_back(heading);
    }
    for (const Json& row : rows) {
        tools::TextRow& line = cells.emplace_back();
        for (const auto& [name, value] : columns.items())
            line.push_back(shown(row.value(name, Json("")), cell_bytes(name)));
    }
    for (std::string& line : tools::text_table(cells)) lines.push_back(std::move(line));
}

void add_list(const std::string& name, const Json& values, std::vector<std::string>& lines) {
    if (values.empty()) return;
    lines.push_back(name + ":");
    for (const Json& value : values) lines.push_back("  " + shown(value, message_bytes_shown));
}

}  // namespace

std::string json_text(const Json& value) {
    return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::vector<std::string> answer_lines(const Json& answer) {
    std::vector<std::string> lines;
    for (const auto& [name, value] : answer.items()) {
        if (is_table(value)) {
            add_table(value, lines);
        } else if (value.is_array()) {
            add_list(name, value, lines);
        } else if (value.is_object()) {
            for (const auto& [inner, count] : value.items())
                lines.push_back(name + "." + inner + ": " + shown(count, message_bytes_shown));
        } else {
            lines.push_back(name + ": " + shown(value, message_bytes_shown));
        }
    }
    return lines;
}

void print_answer(const Json& answer, PrintAnswer lines, bool as_json) {
    if (as_json) return tools::print_line(json_text(answer));
    for (const std::string& line : lines(answer)) tools::print_line(line);
}

}  // namespace memberlist::agent
