// The filters of queries, and how long they may keep a node busy.
#include "serf/core/filters.hpp"

#include <chrono>

#include "serf/re2_matcher.hpp"
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist::serf;
using namespace std::chrono_literals;
using memberlist::Bytes;
using memberlist::BytesView;
using memberlist::TimePoint;

namespace {

std::string repeated(std::string_view text, std::size_t times) {
    std::string all;
    while (times-- > 0) all += text;
    return all;
}

// Sends a query with these filters. Returns whether it was for us.
bool is_asked(Fixture& f, const std::vector<Bytes>& filters) {
    const Bytes address{10, 0, 0, 1};
    QueryMessage query{.time = f.core->context().query_clock.now(),
                       .id = 1,
                       .address = BytesView(address),
                       .source = "a",
                       .filters = {},
                       .name = "q",
                       .payload = {}};
    for (const Bytes& filter : filters) query.filters.items.emplace_back(filter);
    f.receive(MessageType::query, query);
    return !f.told().empty();
}

Bytes by_role(std::string_view expression) {
    return encode_tag_filter({.tag = "role", .expression = expression});
}

// Expressions that pass the limits, but are slow for their estimated time.
std::vector<std::string> costly_expressions() {
    return {"(?i)(?:\\PL{3})*x$", "(?i)\\PL\\PL\\PL", "(?i)(\\W{9}){9}",
            "(?i)(?:" + repeated("^*", 500) + ")*x$", "(?i)" + repeated("k", 1'000)};
}

// Returns how many filters with this expression the limits let through in a query.
std::size_t filters_allowed(const std::string& expression) {
    const Tags tags{{"role", "web"}};
    const Bytes filter = by_role(expression);
    ByteStrings filters;
    do filters.items.emplace_back(filter);
    while (matching_time(filters, tags) <= CoreLimits::matching_time_per_query);
    return filters.items.size() - 1;
}

}  // namespace

TEST_CASE("filters that are empty, unknown or malformed let nobody pass, but the query is passed on") {
    Fixture f;
    CHECK(is_asked(f, {}));
    CHECK(is_asked(f, {encode_node_filter({"x", "us"})}));
    CHECK_FALSE(is_asked(f, {encode_node_filter({"x"})}));
    CHECK(is_asked(f, {by_role("")}));
    CHECK_FALSE(is_asked(f, {Bytes()}));
    CHECK_FALSE(is_asked(f, {Bytes{2, 0x90}}));
    CHECK_FALSE(is_asked(f, {Bytes{0, 0x92, 0xa1}}));
    CHECK_FALSE(is_asked(f, {encode_node_filter({"us"}), encode_node_filter({})}));
    CHECK(f.core->context().broadcasts.queries() == 8);
}

TEST_CASE("new regular expressions get 20 ms at once, and a tenth of the time") {
    Fixture f;
    int number = 0;
    const auto asked_of = [&](int queries) {
        int asked = 0;
        for (int i = 0; i < queries; ++i)
            asked += is_asked(f, {encode_tag_filter({.tag = std::to_string(++number), .expression = ""})});
        return asked;
    };
    const auto each = static_cast<int>(search_time("", ""));
    CHECK(asked_of(1'000) == 20'000 / each);
    CHECK(f.core->context().counters.excess_messages == static_cast<std::size_t>(1'000 - 20'000 / each));
    f.pass(30ms);
    CHECK(asked_of(1'000) == 3'000 / each);
}

TEST_CASE("a search that is too long for the budget runs once a second") {
    MatchingBudget budget;
    const TimePoint start{1h};
    CHECK(budget.take(start, 300'000));
    CHECK_FALSE(budget.take(start + 999ms, 300'000));
    CHECK(budget.take(start + 1s, 300'000));
}

TEST_CASE("queries for nodes with other names use up no time for regular expressions") {
    Fixture f;
    for (int i = 0; i < 300; ++i) CHECK_FALSE(is_asked(f, {by_role(""), encode_node_filter({"x"})}));
    CHECK(is_asked(f, {by_role("")}));
}

TEST_CASE("ordinary regular expressions are tried, even long ones and for long tags") {
    const std::string long_role(130, 'x');
    const std::pair<std::string, std::string> ordinary[] = {
        {"^[0-9]{1,3}\\.[0-9]{1,3}\\.[0-9]{1,3}\\.[0-9]{1,3}$", "10.1.2.3"},
        {"^10\\.\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}$", "10.1.2.3"},
        {"^v[0-9]{1,3}\\.[0-9]{1,3}\\.[0-9]{1,3}$", "v1.22.3"},
        {"^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$",
         "01234567-89ab-cdef-0123-456789abcdef"},
        {"^(" + repeated("web-01|", 120) + long_role + ")$", long_role}};
    Re2Matcher matcher;
    for (const auto& [expression, role] : ordinary) {
        INFO(expression);
        CHECK(matcher.matches(expression, role));
        Fixture f;
        auto us = Fixture::node("us");
        us.meta = encode_tags({{"role", role}});
        f.core->on_updated(f.now, us);
        is_asked(f, {by_role(expression)});
        CHECK(f.core->context().counters.excess_messages == 0);
    }
}

TEST_CASE("queries whose regular expressions would take RE2 long are refused") {
    const auto refuses = [](std::string_view expression, std::size_t times) {
        Fixture f;
        is_asked(f, std::vector<Bytes>(times, by_role(expression)));
        return f.core->context().counters.excess_messages == 1;
    };
    CHECK(refuses("(?i)" + repeated("\\PL*", 255), 1));  // 110 ms
    CHECK(refuses("(?i)" + repeated("[^\\pL]", 170), 1));
    CHECK(refuses(repeated("a{1000}", 100), 1));
    CHECK(refuses("(?i)\\PL", 4));
    CHECK(refuses("\\pL{3}$", 2));
    CHECK(refuses("((\\W{5}){5}){5}", 10));
    CHECK(refuses("(?:" + repeated("^*", 500) + ")*x$", 2));
    CHECK(refuses("", 200));

    CHECK_FALSE(refuses("^web-[0-9]{2}$", 20));
    CHECK_FALSE(refuses("^(" + repeated("web-01|", 140) + ")$", 1));
    CHECK_FALSE(refuses("^\\p{L}[\\p{L}\\p{N}-]*$", 1));
    CHECK_FALSE(refuses("^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$", 1));
}

TEST_CASE("a costly regular expression is tried, but only a few times per query") {
    for (const std::string& expression : costly_expressions()) {
        INFO(expression);
        CHECK(filters_allowed(expression) > 0);
        CHECK(filters_allowed(expression) <= 5);
    }
}

// The bound leaves room for sanitizers. Without the limits, 60 filters take 7 s.
TEST_CASE("what the limits let through takes RE2 milliseconds", "[slow]") {
    Re2Matcher matcher;
    for (const std::string& expression : costly_expressions()) {
        INFO(expression);
        const std::size_t filters = filters_allowed(expression);
        const auto start = std::chrono::steady_clock::now();
        for (std::size_t i = 0; i < filters; ++i) matcher.matches(expression, "web");
        CHECK(std::chrono::steady_clock::now() - start < 500ms);
    }
}
