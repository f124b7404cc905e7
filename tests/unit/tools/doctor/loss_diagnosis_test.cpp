// What the doctor says about lost pings, and which silences they explain.
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

PingCount losing(std::size_t lost, std::size_t sent) {
    return {.sent = sent, .answered = sent - lost, .gaps = lost};
}

// Five members, each of which has answered 21 of 21 pings.
Observations counted_cluster() {
    Observations seen = healthy_cluster({"n1", "n2", "n3", "n4", "n5"});
    for (ObservedMember& member : seen.members) member.pings = losing(0, 21);
    return seen;
}

TEST_CASE("loss is a warning from four pings and one in ten", "[tools][doctor]") {
    Observations seen = counted_cluster();
    for (const PingCount few : {losing(3, 4), losing(3, 24), losing(4, 41)}) {
        seen.members[4].pings = few;
        CHECK(diagnose(seen).empty());
    }
    seen.members[4].pings = losing(4, 40);
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "loss");
    CHECK(finding.severity == Severity::warning);
    CHECK(finding.members == std::vector<std::string>{"n5"});
    CHECK(finding.problem ==
          "Pings from this host, or their answers, get lost: 4 of 40 to n5, and 0 of 84 to the others.");
}

TEST_CASE("a single gap, as from a restart, is no loss", "[tools][doctor]") {
    Observations seen = counted_cluster();
    seen.members[4].pings = {.sent = 28, .answered = 20, .gaps = 1};
    CHECK(diagnose(seen).empty());
    seen.members[4].pings.gaps = 2;
    CHECK(only_finding(seen).kind == "loss");
}

TEST_CASE("one lossy member is told from a lossy network", "[tools][doctor]") {
    Observations seen = counted_cluster();
    seen.members[4].pings = losing(6, 26);
    seen.members[1].pings = losing(1, 22);
    CHECK_THAT(only_finding(seen).advice, Catch::EndsWith("look at the link and the firewall of n5."));
    SECTION("the others lose some, too") { seen.members[2].pings = seen.members[3].pings = losing(3, 24); }
    SECTION("most members are lossy") { seen.members[2].pings = seen.members[3].pings = losing(6, 26); }
    SECTION("the others are on this host") {
        for (std::size_t i = 0; i < 4; ++i) seen.members[i].asked_from = seen.members[i].address.ip;
    }
    CHECK_THAT(only_finding(seen).advice, Catch::StartsWith("The fault may be in the network"));
}

TEST_CASE("the finding about loss has the counts of the five worst members", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c", "d", "e", "f", "g"});
    for (std::size_t i = 0; i < 7; ++i) seen.members[i].pings = losing(3 + i, 30);
    const Finding finding = only_finding(seen);
    CHECK(finding.members == std::vector<std::string>{"g", "f", "e", "d", "c", "b"});
    CHECK_THAT(finding.problem, Catch::EndsWith(": 9 of 30 to g, 8 of 30 to f, 7 of 30 to e, 6 of 30 to d, "
                                                "5 of 30 to c, and 7 of 60 to the others."));
    seen = healthy_cluster({"a"});
    seen.members[0].pings = losing(5, 25);
    CHECK_THAT(only_finding(seen).problem, Catch::EndsWith(": 5 of 25 to a."));
}

TEST_CASE("heavy loss explains a silence, and moderate loss does not", "[tools][doctor]") {
    Observations seen = counted_cluster();
    ObservedMember& member = seen.members[4];
    std::string_view kind;
    SECTION("sizes") {
        member.packet_bytes = 1225;
        kind = "packet-size";
    }
    SECTION("connections") {
        member.stream = StreamAnswer::none;
        kind = "tcp-blocked";
    }
    SECTION("paths") {
        const bool is_from_member = GENERATE(true, false);
        for (ObservedPath& path : seen.paths) {
            if (path.from == (is_from_member ? 4 : 0) && path.to == (is_from_member ? 0 : 4))
                path = {path.from, path.to, false, false, true};
        }
        kind = "one-way";
    }
    SECTION("the pings with its name") {
        member.answers_packets = false;
        member.is_other_node = true;
        kind = "other-name";
    }
    SECTION("the last ping") {
        member.pace = Pace::stopped;
        member.packet_bytes = 1225;
        kind = "slow";
    }
    member.pings = losing(12, 30);
    const auto findings = diagnose(seen);
    REQUIRE(findings.size() == 2);
    CHECK(findings[0].kind == kind);
    CHECK_THAT(findings[1].advice, !Catch::Contains("can hide other faults"));
    member.pings = losing(13, 30);
    CHECK_THAT(only_finding(seen).advice, Catch::Contains("can hide other faults"));
}

TEST_CASE("heavy loss explains no refusal", "[tools][doctor]") {
    Observations seen = counted_cluster();
    seen.members[4].pings = losing(20, 30);
    seen.members[4].stream = StreamAnswer::refused;
    CHECK(diagnose(seen).front().kind == "tcp-blocked");
}

TEST_CASE("a member that answers no ping is excused only if most others are very lossy", "[tools][doctor]") {
    Observations seen = counted_cluster();
    seen.members[4].answers_packets = false;
    seen.members[4].pings = {};
    seen.members[0].pings = seen.members[1].pings = losing(20, 30);
    CHECK(diagnose(seen).size() == 2);
    seen.members[2].pings = losing(20, 30);
    CHECK(only_finding(seen).kind == "loss");
}

TEST_CASE("the accusers of a lossy member are not blamed", "[tools][doctor]") {
    Observations seen = counted_cluster();
    seen.accusations = {{"n1", "n5", 1}, {"n1", "n5", 2}, {"n1", "n5", 3}};
    CHECK(only_finding(seen).kind == "accuser");
    seen.members[4].pings = losing(6, 26);
    CHECK(only_finding(seen).kind == "loss");
}

}  // namespace
}  // namespace memberlist::tools
