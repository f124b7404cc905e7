// What the doctor concludes from the targets, packet sizes, buffers and suspicions.
#include "doctor/diagnosis.hpp"

#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("a healthy cluster has no findings", "[tools][doctor]") {
    CHECK(diagnose(healthy_cluster({"a", "b", "c"})).empty());
}

TEST_CASE("a target that does not answer is an error that says what to check", "[tools][doctor]") {
    const auto [answer, advice] = GENERATE(table<StreamAnswer, std::string>({
        {StreamAnswer::none, "firewalls"},
        {StreamAnswer::refused, "running"},
        {StreamAnswer::silent, "overloaded"},
        {StreamAnswer::closed, "--label"},
        {StreamAnswer::other_key, "--key"},
        {StreamAnswer::not_memberlist, "port"},
    }));
    Observations seen;
    seen.targets.push_back({.text = "10.0.0.1", .answer = answer, .error = "some reason"});
    const Finding finding = only_finding(seen);
    CHECK(finding.severity == Severity::error);
    CHECK(finding.kind == "target");
    CHECK_THAT(finding.problem, Contains("10.0.0.1"));
    CHECK_THAT(finding.advice, Contains(advice));
}

TEST_CASE("a target without an address or without members is an error", "[tools][doctor]") {
    Observations seen;
    seen.targets.push_back({.text = "db", .error = "cannot resolve 'db'", .is_resolved = false});
    CHECK(only_finding(seen).problem == "The host is unknown: cannot resolve 'db'.");
    seen.targets.front() = {.text = "db", .answer = StreamAnswer::understood, .lists_members = false};
    CHECK_THAT(only_finding(seen).problem, Contains("lists no members"));
}

TEST_CASE("a member that large packets do not reach is reported with the size that does", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.members[1].packet_bytes = 875;
    CHECK(only_finding(seen).kind == "packet-size");
    CHECK(only_finding(seen).problem ==
          "Packets of 1400 bytes do not reach b (10.0.0.2:7946), but packets of 875 bytes do.");
    seen.members[1].packet_bytes = 0;
    CHECK_THAT(only_finding(seen).problem, Contains("but small ones do."));
}

TEST_CASE("packets that a full buffer dropped are a warning", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.members[0].buffer_drops = 0;
    seen.members[1].buffer_drops = 17;
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "buffer-drops");
    CHECK_THAT(finding.problem, Contains("has lost 17 packets"));
}

TEST_CASE("a member that often suspects healthy members is reported", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.accusations = {{"c", "a", 1}, {"c", "b", 1}, {"c", "gone", 1}, {"a", "a", 4}};
    CHECK(diagnose(seen).empty());  // two are tolerated; the others are justified, or a leave
    seen.accusations.insert({"c", "b", 2});
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "accuser");
    CHECK(finding.problem == "c suspected a and b 3 times during the check, although they answer.");
}

TEST_CASE("accusations in thousands of names give a limited number of findings", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    for (int name = 0; name < 1000; ++name) {
        for (const std::uint32_t incarnation : {1U, 2U, 3U})
            seen.accusations.insert({"forged-" + std::to_string(name), "a", incarnation});
    }
    CHECK(diagnose(seen).size() == findings_per_kind_max);
}

TEST_CASE("errors come before warnings, and members in the order of their names", "[tools][doctor]") {
    Observations seen = healthy_cluster({"c", "a", "b"});
    seen.members[0].buffer_drops = seen.members[1].buffer_drops = 17;
    seen.members[2].packet_bytes = 0;
    const auto findings = diagnose(seen);
    REQUIRE(findings.size() == 3);
    CHECK(findings[0].severity == Severity::error);
    CHECK(findings[1].members == std::vector<std::string>{"a"});
    CHECK(findings[2].members == std::vector<std::string>{"c"});
}

TEST_CASE("names from the network are escaped and cut in findings", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "\x1b[2J" + std::string(500, 'x')});
    seen.members[1].stream = StreamAnswer::none;
    const Finding finding = only_finding(seen);
    CHECK_THAT(finding.problem, Contains("\\x1b[2Jxxx") && !Contains("\x1b"));
    CHECK(finding.problem.size() < 300);
}

TEST_CASE("the doctor says what the port of a failed target usually is", "[tools][doctor]") {
    Observations seen;
    ObservedTarget& target = seen.targets.emplace_back();
    target.text = "10.0.0.1:8302";
    target.is_resolved = true;
    target.address = SocketAddress::parse(target.text).value();
    target.answer = StreamAnswer::closed;
    CHECK_THAT(diagnose(seen).at(0).advice, Catch::Contains("usually the WAN port"));
}

TEST_CASE("a target that answers a ping has neither another label nor another key", "[tools][doctor]") {
    Observations seen;
    ObservedTarget& target = seen.targets.emplace_back();
    target.text = "10.0.0.1";
    target.answer = GENERATE(StreamAnswer::closed, StreamAnswer::other_key, StreamAnswer::silent,
                             StreamAnswer::not_memberlist);
    SECTION("over TCP") {
        target.answers_stream_ping = true;
        CHECK_THAT(only_finding(seen).problem, Contains("answers pings, but not a request for its members"));
    }
    SECTION("over UDP") {
        target.answers_packets = true;
        CHECK_THAT(only_finding(seen).problem, Contains("answers over UDP, but not over TCP"));
    }
    const Finding finding = only_finding(seen);
    CHECK(finding.severity == Severity::error);
    CHECK_THAT(finding.problem + finding.advice, !Contains("label") && !Contains("key"));
}

}  // namespace
}  // namespace memberlist::tools
