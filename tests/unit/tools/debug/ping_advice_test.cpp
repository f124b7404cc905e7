#include "debug/ping_advice.hpp"

#include "support/catch.hpp"

namespace memberlist::tools::ping_advice_test {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("a few unanswered pings are blamed on neither a NAT nor the MTU", "[tools][ping]") {
    const std::size_t bytes = GENERATE(0U, 1'400U);
    CHECK_THAT(advice_on({.count = 4, .padded_bytes = bytes}),
               Contains("-c 50") && !Contains("NAT") && !Contains("MTU"));
}

TEST_CASE("five unanswered pings point to a NAT, or to the MTU if they were padded", "[tools][ping]") {
    CHECK_THAT(advice_on({.count = 5}), Contains("NAT") && !Contains("MTU"));
    CHECK_THAT(advice_on({.count = 5, .padded_bytes = 1'400, .used_streams = GENERATE(false, true)}),
               Contains("5 pings of 1400 bytes") && Contains("MTU") && !Contains("NAT"));
}

TEST_CASE("a NAT is not blamed for pings whose answers come over their own connection", "[tools][ping]") {
    CHECK(advice_on({.count = 5, .used_streams = true}).empty());
}

}  // namespace
}  // namespace memberlist::tools::ping_advice_test
