// What the agent says about a Consul agent on its host.
#include "agent/node/consul_hints.hpp"

#include "agent/options/option_parser.hpp"
#include "agent/system/error_output.hpp"
#include "captured_output.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::consul_hints_test {
namespace {

std::variant<Options, ExitCode> parse_client(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), {"memberlist-agent", "--consul", "--build", "1.20.1", "--node-id",
                                         "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"});
    return parse_command_line(static_cast<int>(arguments.size()), arguments.data());
}

Options in_consul(std::vector<const char*> arguments) {
    return std::get<Options>(parse_client(std::move(arguments)));
}

TEST_CASE("an agent with another port than Consul's is refused without a name", "[tools]") {
    const test::Captured errors(STDERR_FILENO);
    const auto outcome = parse_client({"--bind", GENERATE("127.0.0.1:8311", "127.0.0.1:0")});
    finish_errors(memberlist::test::patience);
    CHECK(std::holds_alternative<ExitCode>(outcome));
    CHECK_THAT(errors.text(), Catch::Contains("needs --name"));
}

TEST_CASE("an agent in Consul needs either a name or Consul's port", "[tools]") {
    CHECK(in_consul({"--bind", "127.0.0.1:8311", "--name", "a"}).config.name == "a");
    CHECK_FALSE(in_consul({"--bind", "127.0.0.1"}).config.name.empty());
}

TEST_CASE("in Consul, the error for a port in use asks for another port and a name", "[tools]") {
    const Error in_use{Errc::bind_failed, "Address already in use"};
    CHECK_THAT(explain_bind_failure(in_use, in_consul({})),
               Catch::Contains("another port") && Catch::Contains("--name"));
    CHECK(explain_bind_failure(in_use, Options()) == in_use.detail);
    CHECK(explain_bind_failure({Errc::bind_failed, "Permission denied"}, in_consul({})) ==
          "Permission denied");
}

}  // namespace
}  // namespace memberlist::agent::consul_hints_test
