#include "debug/pair_report.hpp"

#include "base/plain_text.hpp"
#include "dissect/tree_json.hpp"
#include "text/json_output.hpp"
#include "text/text_table.hpp"

namespace memberlist::tools {

namespace {

std::string unanswered_cell(const PairTotal& pair) {
    const std::uint64_t judged = pair.answered + pair.unanswered;
    if (judged == 0) return pair.unknown == 0 ? "-" : "?";
    if (pair.unanswered == 0) return "0";
    const std::uint64_t percent = 100 * pair.unanswered / judged;
    return std::to_string(pair.unanswered) + " (" + (percent == 0 ? "<1" : std::to_string(percent)) + "%)";
}

TextRow pair_row(const PairTotal& pair) {
    return {readable_text(pair.from, name_bytes_shown),
            readable_text(pair.to, name_bytes_shown),
            std::to_string(pair.pings()),
            unanswered_cell(pair),
            std::to_string(pair.indirect_requests),
            std::to_string(pair.accusations)};
}

}  // namespace

std::vector<std::string> pair_lines(const std::vector<PairTotal>& pairs) {
    if (pairs.empty())
        return {
            "The capture has no ping between two members that can be read as a UDP packet.",
            "If its packets are broken, leave out --pairs to see why; the key or the label may be missing."};
    std::vector<TextRow> rows{{"FROM", "TO", "PINGS", "UNANSWERED", "INDIRECT", "ACCUSATIONS"}};
    std::uint64_t healthy_pairs = 0;
    std::uint64_t healthy_pings = 0;
    std::uint64_t unknown_pings = 0;
    for (const PairTotal& pair : pairs) {
        unknown_pings += pair.unknown;
        if (pair.troubles() > 0) {
            rows.push_back(pair_row(pair));
        } else if (pair.answered > 0) {
            ++healthy_pairs;
            healthy_pings += pair.answered;
        }
    }
    std::vector<std::string> lines;
    if (rows.size() > 1) lines = text_table(rows);
    if (healthy_pairs > 0)
        lines.push_back(counted(healthy_pairs, "healthy pair") + " with " +
                        counted(healthy_pings, "answered ping"));
    if (unknown_pings > 0)
        lines.push_back(
            counted(unknown_pings, "ping") +
            " not judged: the capture ends too soon, has no readable way back, or hides who answered");
    return lines;
}

std::string pair_json_line(const PairTotal& pair) {
    return json_text({{"event", "pair"},
                      {"from", pair.from},
                      {"to", pair.to},
                      {"pings", pair.pings()},
                      {"unanswered", pair.unanswered},
                      {"not_judged", pair.unknown},
                      {"indirect_requests", pair.indirect_requests},
                      {"accusations", pair.accusations}});
}

}  // namespace memberlist::tools
