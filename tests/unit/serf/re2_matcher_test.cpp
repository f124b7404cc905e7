#include "serf/re2_matcher.hpp"

#include <chrono>
#include <string>

#include "support/catch.hpp"

using memberlist::serf::Re2Matcher;

namespace {

// A matcher that backtracks would not finish the first of them.
void try_explosive_expressions() {
    Re2Matcher matcher;
    const std::string text(500, 'a');
    CHECK_FALSE(matcher.matches("^(a+)+b$", text));
    CHECK_FALSE(matcher.matches("((a{0,500}){0,500}){0,500}b", text));
    CHECK_FALSE(matcher.matches("(.{900})?(.{900})?x", text));
}

}  // namespace

TEST_CASE("an expression is found anywhere in the text, as in Go") {
    Re2Matcher matcher;
    CHECK(matcher.matches("eb", "web-1"));
    CHECK(matcher.matches("^web-[0-9]+$", "web-12"));
    CHECK_FALSE(matcher.matches("^eb", "web-1"));
    CHECK(matcher.matches("", ""));
    CHECK_FALSE(matcher.matches("(", "("));
    CHECK_FALSE(matcher.matches(std::string(1'025, 'a'), std::string(2'000, 'a')));
}

TEST_CASE("expressions that explode elsewhere are answered or refused at once") {
    try_explosive_expressions();
}

TEST_CASE("expressions that explode elsewhere take less than a second", "[slow]") {
    const auto start = std::chrono::steady_clock::now();
    try_explosive_expressions();
    CHECK(std::chrono::steady_clock::now() - start < std::chrono::seconds(1));
}
