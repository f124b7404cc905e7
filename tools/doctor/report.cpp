#include "doctor/report.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <sstream>

#include "base/plain_text.hpp"
#include "text/json_output.hpp"
#include "text/text_fields.hpp"

namespace memberlist::tools {

namespace {

std::string_view severity_name(Severity severity) {
    return severity == Severity::error ? "error" : "warning";
}

std::size_t count(const std::vector<Finding>& findings, Severity severity) {
    return static_cast<std::size_t>(
        std::count_if(findings.begin(), findings.end(),
                      [&](const Finding& finding) { return finding.severity == severity; }));
}

// Whether two findings can share one piece of advice in the report.
bool belong_together(const Finding& a, const Finding& b) {
    return a.severity == b.severity && a.kind == b.kind && a.advice == b.advice;
}

// Adds `text`, wrapped to 100 columns. The first line begins with `label`; the others are indented.
void add_paragraph(std::string label, const std::string& text, std::vector<std::string>& lines) {
    constexpr std::size_t indent = 9;  // the longest label, a colon and a space
    constexpr std::size_t width = 100;
    label += ":";
    label.resize(indent, ' ');
    lines.push_back(label);
    std::istringstream words(text);
    for (std::string word; words >> word;) {
        if (lines.back().size() > indent && lines.back().size() + 1 + word.size() > width)
            lines.emplace_back(indent, ' ');
        if (lines.back().size() > indent) lines.back() += ' ';
        lines.back() += word;
    }
}

}  // namespace

std::vector<std::string> report_lines(const Observations& seen, const std::vector<Finding>& findings) {
    // How many findings with the same advice are shown before the rest are only counted.
    constexpr std::size_t alike_max = 8;
    std::vector<std::string> lines;
    for (auto group = findings.begin(); group != findings.end();) {
        const auto end = std::find_if_not(
            group, findings.end(), [&](const Finding& finding) { return belong_together(*group, finding); });
        const std::span<const Finding> alike(group, end);
        const std::string severity(severity_name(group->severity));
        const std::size_t shown = alike.size() > alike_max + 1 ? alike_max : alike.size();
        for (const Finding& finding : alike.first(shown)) add_paragraph(severity, finding.problem, lines);
        if (shown < alike.size()) {
            const std::string more = std::to_string(alike.size() - shown) + " more";
            add_paragraph(severity, more + " have the same problem; --json lists them.", lines);
        }
        add_paragraph("advice", group->advice, lines);
        group = end;
    }
    const std::size_t asked = seen.members.size();
    std::string last = "Asked " + counted(asked, "member");
    if (asked == 0) last = "Asked no members";
    if (asked < seen.listed)
        last = "Asked a sample of " + std::to_string(asked) + " out of " + counted(seen.listed, "member");
    last += findings.empty() ? ": no problems found."
                             : ": " + counted(count(findings, Severity::error), "error") + ", " +
                                   counted(count(findings, Severity::warning), "warning") + ".";
    lines.push_back(last);
    return lines;
}

std::string report_json(const Observations& seen, const std::vector<Finding>& findings) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const Finding& finding : findings) {
        nlohmann::ordered_json members = nlohmann::ordered_json::array();
        for (const std::string& name : finding.members) {
            nlohmann::ordered_json member;
            add_name("name", name, TextForm::utf8, member);
            members.push_back(std::move(member));
        }
        list.push_back({{"severity", severity_name(finding.severity)},
                        {"kind", finding.kind},
                        {"members", std::move(members)},
                        {"problem", finding.problem},
                        {"advice", finding.advice}});
        for (const std::string& id : finding.instances)
            list.back()["instances"].push_back(render_text(id, name_bytes_shown, TextForm::utf8));
    }
    const nlohmann::ordered_json report{{"listed", seen.listed},
                                        {"asked", seen.members.size()},
                                        {"errors", count(findings, Severity::error)},
                                        {"warnings", count(findings, Severity::warning)},
                                        {"findings", std::move(list)}};
    return json_text(report);
}

}  // namespace memberlist::tools
