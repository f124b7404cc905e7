// The manual's recipe for cloud seeds, with stand-ins for the command.
#include "../../../examples/cloud_seeds.hpp"

#include "support/catch.hpp"
#include "unit/net/loopback_node.hpp"

namespace memberlist {

TEST_CASE("a node joins the addresses that a command prints") {
    const Memberlist server = Memberlist::create(test::quick_config("server")).value();
    Config config = test::quick_config("client");
    config.seeds = {"cloud:" + std::to_string(server.bound_address().port)};
    config.resolver = resolve_with("echo " + server.bound_address().ip.to_string());
    Memberlist client = Memberlist::create(config).value();
    REQUIRE(client.wait_until_ready(std::chrono::minutes(1)));
    CHECK(client.member_count() == 2);
}

TEST_CASE("a command may print several seeds, and its failure does not repeat it") {
    CHECK(resolve_with("echo 127.0.0.1 127.0.0.2; echo ::1")("cloud").value().size() == 3);
    const auto failed = resolve_with("echo 127.0.0.1; false secret")("cloud");
    REQUIRE_FALSE(failed);
    CHECK_THAT(failed.error().message(), !Catch::Contains("secret"));
}

}  // namespace memberlist
