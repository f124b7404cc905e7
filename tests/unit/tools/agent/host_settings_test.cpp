// The tools read and show things as the members of other programs spell them.
#include <CLI/CLI.hpp>
#include "agent/node/consul_hints.hpp"
#include "agent/options/flag_values.hpp"
#include "agent/options/option_parser.hpp"
#include "agent/options/options.hpp"
#include "agent/options/serf_config.hpp"
#include "endpoint/seed.hpp"
#include "node_client/alertmanager.hpp"
#include "serf/core/codec.hpp"
#include "text/text_table.hpp"
#include "unit/tools/observation_fixture.hpp"

namespace memberlist::tools::host_settings_test {
namespace {

using Catch::Contains;
using Texts = std::vector<std::string>;

TEST_CASE("seeds may have dskit's prefixes, and commas outside of a node's name", "[tools]") {
    CHECK(agent::parse_seeds("dns+a:1, dnssrvnoa+b,::1,").value() ==
          Texts{"dns+a:1", "dnssrvnoa+b", "[::1]:7946"});
    CHECK(agent::parse_seeds("x,y/a,z/b", 7946, true).value() == Texts{"x,y/a:7946", "z/b:7946"});
    CHECK_FALSE(agent::parse_seeds(","));
    CHECK_FALSE(endpoint::Seed::parse("dns+a", 1).value().is_service());
    const auto service = endpoint::Seed::parse("dnssrv+a", 1).value();
    CHECK((service.is_service() && service.host == "a"));
}

TEST_CASE("a list keeps the seeds before one with a name", "[tools]") {
    CHECK(agent::parse_seeds("10.0.0.1:2,c/h", 1).value() == Texts{"10.0.0.1:2", "c/h:1"});
    CHECK(agent::parse_seeds(",a, b ,c/h,::1,d/h", 1).value() ==
          Texts{"a:1", "b:1", "c/h:1", "[::1]:1", "d/h:1"});
    CHECK(agent::parse_seeds("dnssrv+a,c/h", 1).value() == Texts{"dnssrv+a", "c/h:1"});
    CHECK(agent::parse_seeds("a,rack 1,c:2/h", 1).value() == Texts{"a:1", "rack 1,c:2/h:1"});
    CHECK(agent::parse_seeds("10.0.0.1,c/h", 1, true).value() == Texts{"10.0.0.1:1", "c/h:1"});
    CHECK_FALSE(agent::parse_seeds("a:99999,c/h"));
}

TEST_CASE("Serf's flags mean the same with two dashes", "[tools]") {
    const auto translated = [](const std::string& dashes) {
        CLI::App ours;
        agent::add_agent_options(ours);
        return agent::translate_serf_arguments(
            ours, {"program", "agent", dashes + "advertise=", dashes + "log-level=info", dashes + "log-level",
                   "debug", dashes + "snapshot=", dashes + "rejoin"});
    };
    CHECK(translated("--") == translated("-"));
}

TEST_CASE("tables keep letters, and escape what is invisible", "[tools]") {
    CHECK(readable_text("Zürich", 64) == "Zürich");
    CHECK(readable_text("São Paulo\x1b", 64) == "\"São Paulo\\x1b\"");
    CHECK(readable_text("a\xe2\x80\x8b\xc2\x9b", 64) == R"("a\xe2\x80\x8b\xc2\x9b")");
    CHECK(readable_text("Z\xfcrich", 64) == R"("Z\xfcrich")");
    CHECK(text_table({{"ZONE", "N"}, {"東京", "1"}}) == Texts{"ZONE  N", "東京  1"});
}

TEST_CASE("Grafana's alerting counts as an Alertmanager", "[tools]") {
    CHECK(is_alertmanager_message(as_bytes("\n\12silences:1\x12\2xy")));
    CHECK(is_alertmanager_message(as_bytes("\n\21notificationlog:1")));
}

TEST_CASE("an agent that meets a Consul server without --consul says what to type", "[tools]") {
    std::string log;
    Config config;
    config.log = [&log](const LogRecord& record) { log += render(record); };
    NodeJoined joined;
    joined.node.name = "s1";
    joined.node.meta = serf::encode_tags({{"role", "consul"}, {"dc", "east"}, {"build", "1.7.3:abc"}});
    agent::ConsulHints(true, config).on_event(joined);
    CHECK(log.empty());
    agent::ConsulHints(false, config).on_event(joined);
    CHECK_THAT(log, Contains("--consul --datacenter east --build 1.7.3 "));
}

TEST_CASE("the doctor blames its own place and limits before the members", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.paths.clear();
    for (ObservedMember& member : seen.members) member.stream = StreamAnswer::too_large;
    CHECK(only_finding(seen).kind == "doctor-limit");
    for (ObservedMember& member : seen.members) member = {.name = member.name, .address = member.address};
    CHECK(only_finding(seen).kind == "unreachable-from-here");
    CHECK(only_finding(seen).members == Texts{"a", "b", "c"});
}

TEST_CASE("members whose ports refuse us, beside a target that answers at its own, are down",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c", "d"});
    seen.paths.clear();
    seen.targets[0].address = seen.members[0].address;
    for (ObservedMember& member : std::span(seen.members).subspan(1))
        member = {.name = member.name, .address = member.address, .stream = StreamAnswer::refused};
    CHECK(std::ranges::count(diagnose(seen), "unreachable", &Finding::kind) == 3);
}

TEST_CASE("the doctor names a proxy wherever one would explain what it sees", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.paths.clear();
    seen.members[1].answers_packets = false;
    seen.members[1].stream =
        GENERATE(StreamAnswer::closed, StreamAnswer::silent, StreamAnswer::not_memberlist);
    CHECK_THAT(only_finding(seen).advice, Contains("proxy") && !Contains("restart"));
}

}  // namespace
}  // namespace memberlist::tools::host_settings_test
