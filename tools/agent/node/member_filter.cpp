#include "agent/node/member_filter.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "memberlist/text.hpp"

namespace memberlist::agent {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t tag_filters_max = 16;
constexpr std::chrono::seconds filter_time_max(5);  // for compiling and matching together
// Enough for an alternation of several hundred names.
constexpr std::size_t expression_bytes_max = 8'192;
constexpr std::int64_t expression_memory_max = std::int64_t{1} << 20;

// A compiled regular expression. A null pointer matches any text.
using Expression = std::unique_ptr<re2::RE2>;

struct Filters {
    Expression name;
    Expression status;
    std::map<std::string, Expression> tags;
};

Error too_slow() {
    return {Errc::timed_out, "the filters take too long: the limit is five seconds; use simpler expressions"};
}

// Compiles "^text$". Like Go, adds no parentheses, so "a|b" matches texts that begin with "a" or
// end with "b".
Result<void> compile(const std::string& text, Clock::time_point deadline, Expression& expression) {
    if (text.size() > expression_bytes_max)
        return Error{Errc::invalid_argument, "a filter is longer than 8 KiB"};
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(expression_memory_max);
    expression = std::make_unique<re2::RE2>('^' + text + '$', options);
    if (expression->error_code() == re2::RE2::ErrorPatternTooLarge)
        return Error{Errc::invalid_argument,
                     "a filter needs more than 1 MiB of memory; use a simpler expression"};
    if (!expression->ok())
        return Error{Errc::invalid_argument,
                     "a filter is not a regular expression: " +
                         render_text(expression->error(), error_bytes_shown, TextForm::printable)};
    if (Clock::now() > deadline) return too_slow();
    return {};
}

// Stops at the first error, because even a refused expression can take a tenth of a second.
Result<void> compile_all(const serf::MemberExpressions& texts, Clock::time_point deadline, Filters& filters) {
    if (texts.tags.size() > tag_filters_max)
        return Error{Errc::invalid_argument,
                     "at most " + std::to_string(tag_filters_max) + " tags can have a filter"};
    std::vector<std::pair<const std::string*, Expression*>> wanted;
    if (!texts.name.empty()) wanted.emplace_back(&texts.name, &filters.name);
    if (!texts.status.empty()) wanted.emplace_back(&texts.status, &filters.status);
    for (const auto& [tag, text] : texts.tags) wanted.emplace_back(&text, &filters.tags[tag]);
    for (const auto& [text, expression] : wanted) {
        if (auto compiled = compile(*text, deadline, *expression); !compiled) return compiled;
    }
    return {};
}

bool finds(const Expression& expression, std::string_view text) {
    return expression == nullptr ||
           re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *expression);
}

// Whether the member passes all filters. `values` has the member's value for each tag in
// `filters.tags`, in the same order.
bool matches(const Filters& filters, const serf::KnownMember& member,
             const std::vector<std::string_view>& values) {
    const auto finds_value = [](const auto& tag, std::string_view value) { return finds(tag.second, value); };
    return finds(filters.name, member.name) && finds(filters.status, member_status_name(member.status)) &&
           std::equal(filters.tags.begin(), filters.tags.end(), values.begin(), finds_value);
}

}  // namespace

Result<void> visit_matching_members(const serf::Serf& serf, const serf::MemberExpressions& expressions,
                                    FunctionRef<void(const serf::KnownMember&)> visit) {
    const auto begin = Clock::now();
    Filters filters;
    if (auto compiled = compile_all(expressions, begin + filter_time_max, filters); !compiled)
        return compiled;
    // Only compiling and matching count toward the time limit. Reading very many tags is slow, too,
    // but is not the fault of the client's expressions.
    Clock::duration spent = Clock::now() - begin;
    std::vector<std::string_view> values;
    serf::visit_known_members(serf, [&](const serf::KnownMember& member) {
        values.clear();
        for (const auto& tag : filters.tags)
            values.push_back(serf::find_tag(member.metadata, tag.first).value_or(""));
        const auto start = Clock::now();
        const bool is_match = matches(filters, member, values);
        spent += Clock::now() - start;
        if (is_match) visit(member);
        return spent <= filter_time_max;
    });
    if (spent > filter_time_max) return too_slow();
    return {};
}

}  // namespace memberlist::agent
