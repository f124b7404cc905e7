// Metadata of the agent, and whether it fits.
#include "agent/options/meta_file.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("metadata that the node would cut is refused, with the length that fits", "[tools]") {
    Config config;
    config.name = std::string(60, 'n');
    CHECK(check_meta(config, std::string(512, 'm')));
    config.label = std::string(200, 'l');
    config.udp_buffer_size = 700;
    CHECK(check_meta(config, "short"));
    const auto refused = check_meta(config, std::string(500, 'm'));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == Errc::invalid_argument);
    CHECK_THAT(refused.error().message(), Catch::Contains("metadata is 500 bytes long, must be at most"));
}

}  // namespace memberlist::agent
