// What the agent says about a Consul agent on its host.
#include "agent/node/consul_hints.hpp"

#include "agent/options/option_parser.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"

namespace memberlist::agent::consul_hints_test {
namespace {

Options in_consul(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), {"memberlist-agent", "--consul", "--build", "1.20.1", "--node-id",
                                         "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"});
    return std::get<Options>(parse_command_line(static_cast<int>(arguments.size()), arguments.data()));
}

std::string warning_for(const Options& options) {
    memberlist::test::LogRecorder log;
    warn_of_shared_name(options, log.logger());
    return log.lines.empty() ? "" : log.lines.front();
}

TEST_CASE("an agent with another port than Consul's is asked for a name", "[tools]") {
    CHECK_THAT(warning_for(in_consul({"--bind", "127.0.0.1:8311"})),
               Catch::StartsWith("[WARN]") && Catch::Contains("--name"));
    CHECK(warning_for(in_consul({"--bind", "127.0.0.1:8311", "--name", "a"})).empty());
    CHECK(warning_for(in_consul({"--bind", "127.0.0.1"})).empty());
    CHECK(warning_for(Options()).empty());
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
