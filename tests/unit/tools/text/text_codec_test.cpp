#include "text/text_codec.hpp"

#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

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
