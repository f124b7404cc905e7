// What the doctor concludes from silence, if a member is slow.
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

// No ping between these two is answered.
void silence_paths(Observations& seen, std::size_t one, std::size_t other) {
    for (ObservedPath& any : seen.paths) {
        if (std::minmax(any.from, any.to) == std::minmax(one, other))
            any = {any.from, any.to, false, false, false};
    }
}

TEST_CASE("no silence of a member that is late or has stopped is blamed on the network", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    ObservedMember& member = seen.members[1];
    member.pace = GENERATE(Pace::late, Pace::stopped);
    std::string untested;
    SECTION("sizes") {
        member.packet_bytes = 0;
        untested = "large packets";
    }
    SECTION("streams") {
        member.stream = GENERATE(StreamAnswer::none, StreamAnswer::silent);
        seen.uses_udp = GENERATE(true, false);
        untested = "connections";
    }
    SECTION("paths") {
        silence_paths(seen, 0, 1);
        untested = "the paths to other members";
    }
    SECTION("the way back") {
        seen.uses_udp = false;
        member.dials_back = false;
        untested = "the way back";
    }
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "slow");
    CHECK(finding.members == std::vector<std::string>{"b"});
    CHECK_THAT(finding.problem, Catch::EndsWith("could not test " + untested + "."));
}

TEST_CASE("a delay within the timeout excuses only the tests that it can spoil", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    ObservedMember& member = seen.members[1];
    member.slowest_answer = 450ms;
    CHECK(diagnose(seen).empty());
    SECTION("paths") {
        silence_paths(seen, 0, 1);
        CHECK(only_finding(seen).kind == "slow");
        member.slowest_answer = 300ms;
        CHECK(only_finding(seen).kind == "no-path");
    }
    SECTION("streams") {
        member.stream = StreamAnswer::none;
        CHECK(only_finding(seen).kind == "tcp-blocked");
        member.slowest_answer = 1s;
        CHECK(only_finding(seen).kind == "slow");
    }
    SECTION("sizes") {
        member.packet_bytes = 700;
        CHECK(only_finding(seen).kind == "packet-size");
    }
}

TEST_CASE("a member that answers a quarter of the timeout later than most is slow", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c", "d"});
    const Duration usual = GENERATE(0ms, 700ms);
    for (ObservedMember& member : seen.members) member.slowest_answer = usual;
    seen.members[1].slowest_answer = usual + 499ms;
    CHECK(diagnose(seen).empty());
    seen.members[1].slowest_answer = usual + 500ms;
    seen.accusations = {{"a", "b", 1}, {"a", "b", 2}, {"a", "b", 3}};
    CHECK(only_finding(seen).kind == "slow");
    CHECK(only_finding(seen).members == std::vector<std::string>{"b"});
    SECTION("with a longer timeout") {
        seen.timeout = 3s;
        CHECK(only_finding(seen).kind == "accuser");
    }
    SECTION("with another one") {
        seen.members[2].slowest_answer = usual + 500ms;
        CHECK(diagnose(seen).size() == 2);
    }
    SECTION("beside members that do not answer") {
        seen.members[2].answers_packets = seen.members[3].answers_packets = false;
        seen.members[2].slowest_answer = seen.members[3].slowest_answer = 0s;
        CHECK(std::ranges::count(diagnose(seen), "slow", &Finding::kind) == 1);
    }
    SECTION("if the lists differ") {
        change_views(seen.members[0], [](View& view) { view.erase("b"); });
        CHECK(diagnose(seen).front().advice == "First find out why b answers late.");
    }
}

TEST_CASE("the advice about a path names a delay that a short probe timeout turns into silence",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    silence_paths(seen, 0, 1);
    seen.members[2].slowest_answer = 300ms;
    ObservedMember& end = seen.members[GENERATE(0U, 1U)];
    end.slowest_answer = 79ms;
    CHECK(only_finding(seen).advice == "Check the firewalls and the routes between their hosts.");
    end.slowest_answer = 80ms;
    CHECK_THAT(only_finding(seen).advice,
               Catch::StartsWith("An answer of " + end.name + " took 80 ms.") &&
                   Catch::EndsWith("Check the firewalls and the routes between their hosts."));
}

TEST_CASE("a slow member hides neither a refusal nor the faults of others", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].pace = Pace::late;
    seen.members[1].stream = StreamAnswer::refused;
    seen.members[2].packet_bytes = 700;
    silence_paths(seen, 0, 2);
    std::set<std::string_view> kinds;
    for (const Finding& finding : diagnose(seen)) kinds.insert(finding.kind);
    CHECK(kinds == std::set<std::string_view>{"no-path", "packet-size", "slow", "tcp-blocked"});
}

TEST_CASE("a member that stops after all its tests is no finding", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.members[1].pace = Pace::stopped;
    CHECK(diagnose(seen).empty());
}

TEST_CASE("neither its accusers nor the network are blamed for a slow member", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].pace = Pace::late;
    seen.accusations = {{"a", "b", 1}, {"a", "b", 2}, {"a", "b", 3}};
    CHECK(only_finding(seen).kind == "slow");
    change_views(seen.members[0], [](View& view) { view.erase("b"); });
    CHECK(diagnose(seen).front().advice == "First find out why b answers late.");
}

TEST_CASE("the cluster is called unaffected only if nothing speaks against that", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].answers_packets = false;
    CHECK_THAT(only_finding(seen).advice, Catch::Contains("not affected"));
    SECTION("another member gets no answer") { silence_paths(seen, 0, 1); }
    SECTION("it is suspected") { seen.members[1].state = NodeState::suspect; }
    SECTION("it leaves connections waiting") { seen.members[1].stream = StreamAnswer::silent; }
    CHECK_THAT(only_finding(seen).advice, !Catch::Contains("not affected"));
}

}  // namespace
}  // namespace memberlist::tools
