// How the doctor measures the stalls of its own process, and what it concludes in spite of them.
#include "doctor/stall_watch.hpp"
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

using Time = StallLog::Time;

TEST_CASE("stalls add up as far as one question can meet them all", "[tools][doctor]") {
    StallLog log(2s);
    log.on_woken(Time(1s), Time(900ms));
    log.on_woken(Time(1s), Time(1049ms));
    CHECK(log.worst() == 0ms);
    log.on_woken(Time(2s), Time(2300ms));
    log.on_woken(Time(4300ms), Time(4350ms));
    CHECK(log.worst() == 350ms);
    log.on_woken(Time(4400ms), Time(4500ms));
    CHECK(log.worst() == 350ms);
    log.on_woken(Time(6400ms), Time(16400ms));
    CHECK(log.worst() == 10100ms);
}

TEST_CASE("the doctor reports its own stall from a quarter of the timeout", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.own_stall = 499ms;
    CHECK(diagnose(seen).empty());
    seen.own_stall = 500ms;
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "doctor-stalled");
    CHECK(finding.severity == Severity::warning);
    CHECK(finding.problem == "The doctor's own process stalled for 500 ms.");
}

TEST_CASE("no member is blamed for what a stall of the doctor can cause", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.own_stall = 3s;
    ObservedMember& member = seen.members[1];
    std::string ending = "could not test connections.";
    SECTION("an answer waits in the socket") {
        member.slowest_answer = 3001ms;
        member.pace = Pace::late;
        ending = "3000 ms.";
    }
    SECTION("a connection times out") { member.stream = GENERATE(StreamAnswer::none, StreamAnswer::silent); }
    SECTION("a connection times out, and the next is answered") {
        member.stream = StreamAnswer::silent;
        member.pace = Pace::late;
    }
    SECTION("pings over streams time out") {
        seen.uses_udp = false;
        seen.paths.clear();
        const StreamAnswer list =
            GENERATE(StreamAnswer::none, StreamAnswer::silent, StreamAnswer::understood);
        for (ObservedMember& any : seen.members) {
            any.answers_packets = false;
            any.stream = list;
        }
    }
    SECTION("the member's dial is not accepted in time") {
        seen.uses_udp = false;
        member.dials_back = false;
        ending = "could not test the way back.";
    }
    SECTION("another address of a target times out") {
        seen.targets[0].failing_addresses = {"10.0.0.9:7946"};
        ending = "3000 ms.";
    }
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "doctor-stalled");
    CHECK(finding.members.empty());
    CHECK_THAT(finding.problem, Catch::EndsWith(ending));
}

TEST_CASE("a member on the host of a stalled doctor is blamed only for a refusal", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    for (ObservedMember& any : seen.members) any.asked_from = any.address.ip;
    ObservedMember& member = seen.members[1];
    std::string ending = "could not test UDP.";
    SECTION("it answers no ping") {
        member.answers_packets = false;
        member.is_other_node = GENERATE(false, true);
    }
    SECTION("none does") {
        for (ObservedMember& any : seen.members) any.answers_packets = false;
    }
    SECTION("it answers no large ping") {
        member.packet_bytes = 0;
        ending = "could not test large packets.";
    }
    SECTION("it answers no other member") {
        seen.paths[0].is_answered = false;
        ending = "could not test the paths to other members.";
    }
    SECTION("it is late, and accused") {
        member.pace = Pace::late;
        member.slowest_answer = 20s;
        seen.accusations = {{"a", "c", 1}, {"a", "c", 2}, {"a", "c", 3}};
        ending = "1000 ms.";
    }
    CHECK_FALSE(diagnose(seen).empty());
    seen.own_stall = 1s;
    CHECK_THAT(only_finding(seen).problem, Catch::StartsWith("The doctor's own") && Catch::EndsWith(ending));
    member.answers_packets = false;
    member.stream = StreamAnswer::refused;
    CHECK(std::ranges::count(diagnose(seen), std::vector<std::string>{"b"}, &Finding::members) == 1);
}

TEST_CASE("a short stall of the doctor does not tip a member into being slow", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.own_stall = 100ms;
    SECTION("beside the others") {
        seen.members[1].slowest_answer = 599ms;
        CHECK(diagnose(seen).empty());
    }
    SECTION("on a slow link") {
        for (ObservedMember& member : seen.members) member.slowest_answer = 1950ms;
        seen.members[1].slowest_answer = 2050ms;
        seen.members[1].pace = Pace::late;
        CHECK(diagnose(seen).empty());
    }
    SECTION("but a test that it spoils is named") {
        seen.members[1].slowest_answer = 450ms;
        seen.paths[0].is_answered = false;
        CHECK(
            only_finding(seen).problem ==
            "The doctor's own process stalled for 100 ms, so it could not test the paths to other members.");
    }
}

TEST_CASE("a stall of the doctor hides no fault that it cannot cause", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.own_stall = 1s;
    ObservedMember& member = seen.members[1];
    std::string problem;
    SECTION("a longer delay") {
        member.slowest_answer = 1500ms;
        problem = "is slow: an answer took 500 ms";
    }
    SECTION("a refusal") {
        member.stream = StreamAnswer::refused;
        problem = "but not over TCP";
    }
    SECTION("a refusal without UDP") {
        seen.uses_udp = member.answers_packets = false;
        seen.paths.clear();
        member.stream = StreamAnswer::refused;
        problem = "is not running at this address";
    }
    SECTION("silence over UDP") {
        member.answers_packets = false;
        member.stream = StreamAnswer::none;
        for (ObservedPath& path : seen.paths) path.is_answered = path.to != 1;
        problem = "answers neither over UDP nor over TCP";
    }
    SECTION("loss") {
        member.pings = {.sent = 26, .answered = 20, .gaps = 6};
        problem = "get lost";
    }
    std::vector<Finding> findings = diagnose(seen);
    CHECK(std::erase_if(findings, [](const Finding& any) { return any.kind == "doctor-stalled"; }) == 1);
    REQUIRE(findings.size() == 1);
    CHECK_THAT(findings[0].problem, Catch::Contains(problem));
}

TEST_CASE("a target that times out while the doctor stalls is not blamed, but nothing is cleared",
          "[tools][doctor]") {
    Observations seen;
    seen.own_stall = 3s;
    seen.targets.push_back(
        {.text = "10.0.0.1", .answer = GENERATE(StreamAnswer::none, StreamAnswer::silent)});
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "doctor-stalled");
    CHECK(finding.severity == Severity::error);
    CHECK_THAT(finding.problem, Catch::EndsWith("could not test 10.0.0.1."));
    SECTION("a refusal is the target's") { seen.targets[0].answer = StreamAnswer::refused; }
    SECTION("so is an unknown name") { seen.targets[0].is_resolved = false; }
    CHECK(std::ranges::count(diagnose(seen), "target", &Finding::kind) == 1);
}

}  // namespace
}  // namespace memberlist::tools
