#include "serf/core/filters.hpp"

#include <algorithm>
#include <charconv>

#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

bool lists(BytesView names, std::string_view name) {
    msgpack::Reader reader(names, 0);
    ByteStrings list;
    list.read_from(reader);
    return !reader.has_failed() && std::any_of(list.items.begin(), list.items.end(),
                                               [&](const auto& item) { return as_text(item.bytes) == name; });
}

bool matches(BytesView body, const Tags& tags, Matcher& matcher) {
    const auto filter = decode_body<TagFilter>(body);
    return filter && matcher.matches(filter->expression, value_of(tags, filter->tag));
}

bool is_by(FilterType type, const NilableBytes& filter) {
    return !filter.bytes.empty() && static_cast<FilterType>(filter.bytes.front()) == type;
}

// How often RE2 copies what `{n}`, `{n,}` or `{n,m}` repeats. `text` begins with the brace.
std::size_t copies(std::string_view text) {
    const char* const end = text.data() + text.size();
    unsigned least = 0;
    unsigned most = 0;
    const char* const comma = std::from_chars(text.data() + 1, end, least).ptr;
    if (comma != end && *comma == ',') std::from_chars(comma + 1, end, most);
    return std::max(least, most);
}

}  // namespace

std::string_view value_of(const Tags& tags, std::string_view tag) {
    const auto found = tags.find(tag);
    return found == tags.end() ? std::string_view() : found->second;
}

// The constants were measured with RE2 and the worst expressions that a random search found. Except
// for `base`, each cost is given as the number of plain characters that take as long.
std::size_t search_time(std::string_view expression, std::string_view text) {
    constexpr std::size_t base = 30;
    constexpr std::size_t unicode_class = 600;  // a class such as \pL has about that many ranges
    // The cost of one copy of any other class or character.
    constexpr std::size_t copy = 3;
    constexpr std::size_t copies_max = 500;  // longer repetitions hit RE2's limit on memory
    constexpr std::size_t text_per_step = 256;
    std::size_t length = 0;
    std::size_t repeated = copy;  // what a repetition would copy each time
    for (; !expression.empty(); expression.remove_prefix(1)) {
        const char next = expression.front();
        ++length;
        if (next == '{') length += std::min(repeated * copies(expression), copies_max);
        if (next == '\\' || next == '[') repeated = copy;
        if (next == ')') repeated = length;  // a group is at most all the text before it
        if (expression.starts_with("\\p") || expression.starts_with("\\P")) {
            repeated = unicode_class;
            length += unicode_class;
        }
    }
    return base + length * (2 + text.size() / text_per_step);
}

std::size_t matching_time(const ByteStrings& filters, const Tags& tags) {
    std::size_t time = 0;
    for (const NilableBytes& filter : filters.items) {
        if (!is_by(FilterType::tag, filter)) continue;
        const auto read = decode_body<TagFilter>(filter.bytes.subspan(1));
        if (read) time += search_time(read->expression, value_of(tags, read->tag));
    }
    return time;
}

std::string tag_question(const ByteStrings& filters, const Tags& tags) {
    std::string question(as_text(encode_tags(tags)));
    for (const NilableBytes& filter : filters.items) {
        if (is_by(FilterType::tag, filter))
            question.append(std::to_string(filter.bytes.size())).append(":").append(as_text(filter.bytes));
    }
    return question;
}

bool pass_node_filters(const ByteStrings& filters, std::string_view name) {
    return std::all_of(filters.items.begin(), filters.items.end(), [&](const auto& filter) {
        if (is_by(FilterType::tag, filter))
            return decode_body<TagFilter>(filter.bytes.subspan(1)).has_value();
        return is_by(FilterType::node, filter) && lists(filter.bytes.subspan(1), name);
    });
}

bool pass_tag_filters(const ByteStrings& filters, const Tags& tags, Matcher& matcher) {
    return std::all_of(filters.items.begin(), filters.items.end(), [&](const auto& filter) {
        return !is_by(FilterType::tag, filter) || matches(filter.bytes.subspan(1), tags, matcher);
    });
}

}  // namespace memberlist::serf
