#include "agent/options/metrics_prefix.hpp"

#include <algorithm>
#include <cctype>

#include "text/text_codec.hpp"

namespace memberlist::agent {

// Replaces "." and "-" with "_", as go-metrics does (prometheus.go flattenKey).
Result<std::string> parse_metrics_prefix(const std::string& text) {
    if (text.empty()) return text;
    std::string prefix = text;
    std::replace(prefix.begin(), prefix.end(), '.', '_');
    std::replace(prefix.begin(), prefix.end(), '-', '_');
    const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == ':'; };
    if (!std::all_of(prefix.begin(), prefix.end(), is_allowed) ||
        std::isdigit(static_cast<unsigned char>(prefix.front())) != 0)
        return Error{Errc::invalid_argument,
                     "must be letters, digits or _:.- and not begin with a digit" + tools::but_not(text)};
    return prefix.ends_with('_') ? prefix : prefix + '_';
}

std::string with_metrics_prefix(std::string_view text, std::string_view prefix) {
    // In a comment line, the metric's name follows "# HELP " or "# TYPE ", which are equally long.
    constexpr std::size_t keyword_bytes = std::string_view("# HELP ").size();
    std::string result;
    while (!text.empty()) {
        const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
        const std::string_view keyword = line.substr(0, line.starts_with('#') ? keyword_bytes : 0);
        result.append(keyword).append(prefix).append(line.substr(keyword.size()));
        text.remove_prefix(line.size());
    }
    return result;
}

}  // namespace memberlist::agent
