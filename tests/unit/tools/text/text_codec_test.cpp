#include "text/text_codec.hpp"

#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

TEST_CASE("the short options of ping take plain seconds as well as durations", "[tools]") {
    CHECK(parse_seconds_or_duration("0.2").value() == 200ms);
    CHECK(parse_seconds_or_duration("3").value() == 3s);
    CHECK(parse_seconds_or_duration("1m").value() == 1min);
    for (const char* wrong : {"", ".", "0", "-1", "0.0001", "1.2.3", "1m30", "1e3"})
        CHECK_FALSE(parse_seconds_or_duration(wrong));
    CHECK(parse_seconds_or_duration("0").error().message().ends_with(R"(, not "0")"));
}

TEST_CASE("a duration is a number above zero with a unit, at most a million hours", "[tools]") {
    CHECK(parse_duration("500ms").value() == 500ms);
    CHECK(parse_duration("10s").value() == 10s);
    CHECK(parse_duration("2m").value() == 2min);
    CHECK(parse_duration("1000000h").value() == 1'000'000h);
    CHECK(parse_duration("3600000000000ms").value() == 1'000'000h);
    CHECK(parse_duration("60000001m").error().message().find("from 1ms to 1000000h") != std::string::npos);
    for (const char* wrong :
         {"", "10", "0s", "-1s", "1d", "s", "99999999999s", "1000001h", "3600000000001ms"}) {
        CHECK_FALSE(parse_duration(wrong));
    }
}

TEST_CASE("an error repeats the value, even the longest host name, but nothing longer", "[tools]") {
    const std::string seed = std::string(253, 'a') + ":7946";
    CHECK(but_not(seed) == ", not \"" + seed + "\"");
    CHECK(but_not(std::string(1'000, 'a')).empty());
}

}  // namespace
}  // namespace memberlist::tools
