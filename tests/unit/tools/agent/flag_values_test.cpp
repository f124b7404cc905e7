// The values of the agent's flags.
#include "agent/options/flag_values.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("an address without a port has the usual one", "[tools]") {
    CHECK(*parse_seed("seeds.example") == "seeds.example:7946");
    CHECK(*parse_seed("n1/10.0.0.1") == "n1/10.0.0.1:7946");
    CHECK(*parse_seed("::1") == "[::1]:7946");
    CHECK(*parse_seed("[::1]") == "[::1]:7946");
    CHECK(*parse_seed("10.0.0.1:80") == "10.0.0.1:80");
    CHECK(parse_bind_address("10.0.0.1")->port == 7946);
    CHECK(parse_bind_address("::")->host == "::");
    CHECK(parse_bind_address("10.0.0.1:0")->port == 0);
}

TEST_CASE("the error for a time limit that may be zero says so", "[tools]") {
    CHECK_THAT(parse_duration_or_zero("none").error().message(),
               Catch::StartsWith("must be 0 or a duration"));
}

TEST_CASE("an advertised address without a port has port 0, which stands for the bound one", "[tools]") {
    CHECK(parse_advertised_address("10.0.0.5")->to_string() == "10.0.0.5:0");
    CHECK(parse_advertised_address("fd00::5")->to_string() == "[fd00::5]:0");
    CHECK(parse_advertised_address("10.0.0.5:80")->port == 80);
    CHECK_FALSE(parse_advertised_address("0.0.0.0"));
    CHECK_FALSE(parse_advertised_address("seeds.example"));
}

TEST_CASE("a seed that cannot be one is refused with the forms that are allowed", "[tools]") {
    for (const char* text : {"http://10.0.0.1", "::::", "/host", "host:0", "host:port", ""}) {
        INFO(text);
        REQUIRE_FALSE(parse_seed(text));
        CHECK_THAT(parse_seed(text).error().message(), Catch::Contains("HOST[:PORT] or NAME/HOST[:PORT]"));
    }
}

}  // namespace memberlist::agent
