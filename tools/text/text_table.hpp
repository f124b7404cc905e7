// A table as text: columns as wide as their longest cell.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "memberlist/text.hpp"

namespace memberlist::tools {

using TextRow = std::vector<std::string>;

// As render_text(), but keeps letters such as those of "Zürich". Characters that are invisible or
// steer the terminal are still escaped.
std::string readable_text(std::string_view text, std::size_t limit, TextForm form = TextForm::field);

// Returns one line per row, without line breaks. All rows have as many cells as the first, the
// heading. `decorate`, if given, may add escape sequences to a cell, which take no room on a
// terminal; it is not called for the heading.
std::vector<std::string> text_table(
    const std::vector<TextRow>& rows,
    const std::function<std::string(std::size_t column, const std::string& cell)>& decorate = {});

}  // namespace memberlist::tools
