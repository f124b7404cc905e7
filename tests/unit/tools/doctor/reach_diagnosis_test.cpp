// What the doctor concludes from who answers whom.
#include "doctor/reach_diagnosis.hpp"

#include "memberlist/error.hpp"
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using Catch::Matchers::Contains;

ObservedPath& path(Observations& seen, std::size_t from, std::size_t to) {
    return *std::find_if(seen.paths.begin(), seen.paths.end(),
                         [&](const ObservedPath& any) { return any.from == from && any.to == to; });
}

// Nobody gets an answer from this member.
void isolate(Observations& seen, std::size_t member) {
    for (ObservedPath& any : seen.paths) {
        if (any.to == member) any.is_answered = false;
    }
}

TEST_CASE("a member that answers over one protocol only has the other one blocked", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    SECTION("UDP") {
        seen.members[1].answers_packets = false;
        isolate(seen, 1);
        const Finding finding = only_finding(seen);
        CHECK(finding.kind == "udp-blocked");
        CHECK(finding.problem == "b (10.0.0.2:7946) answers over TCP, but not over UDP.");
        CHECK_THAT(finding.advice, Contains("Allow UDP to and from port 7946"));
    }
    SECTION("TCP") {
        seen.members[1].stream = StreamAnswer::none;
        CHECK(only_finding(seen).kind == "tcp-blocked");
        seen.members[1].stream =
            GENERATE(StreamAnswer::silent, StreamAnswer::closed, StreamAnswer::other_key);
        seen.members[1].stream_error = "some reason";
        CHECK(only_finding(seen).kind == "tcp-unanswered");
        CHECK_THAT(only_finding(seen).problem, Contains("some reason"));
        const bool names_mtu = only_finding(seen).advice.find("MTU") != std::string::npos;
        CHECK(names_mtu == (seen.members[1].stream == StreamAnswer::silent));
    }
}

TEST_CASE("a member that does not answer at all is an error while it is listed as alive", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].answers_packets = false;
    seen.members[1].stream = StreamAnswer::none;
    isolate(seen, 1);
    CHECK(only_finding(seen).kind == "unreachable");
    CHECK(only_finding(seen).severity == Severity::error);
    seen.members[1].stream = StreamAnswer::refused;
    CHECK(only_finding(seen).kind == "unreachable");
    CHECK_THAT(only_finding(seen).problem, Contains("is not running at this address"));
    seen.members[1].state = NodeState::dead;
    CHECK(only_finding(seen).kind == "failed");
    CHECK(only_finding(seen).severity == Severity::warning);
}

TEST_CASE("a member that accepts connections but answers nothing is stuck", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.members[1].answers_packets = false;
    seen.members[1].stream = StreamAnswer::silent;
    isolate(seen, 1);
    CHECK(only_finding(seen).kind == "stuck");
    CHECK_THAT(only_finding(seen).advice, Contains("MTU"));
}

TEST_CASE("UDP that is blocked for all members is one finding", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.paths.clear();
    for (ObservedMember& member : seen.members) member.answers_packets = false;
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "udp-blocked");
    CHECK(finding.problem == "No member answers over UDP, but they answer over TCP.");
    CHECK(finding.members.size() == 3);
}

TEST_CASE("a member that answers others is only unreachable from here", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].answers_packets = false;
    seen.members[1].stream = GENERATE(StreamAnswer::none, StreamAnswer::understood, StreamAnswer::closed);
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "unreachable-from-here");
    CHECK(finding.severity == Severity::warning);
    CHECK_THAT(finding.problem, Contains("but it answers a and c."));
}

TEST_CASE("a member that accepts connections but not our messages has another label or key",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[2].answers_packets = false;
    isolate(seen, 2);
    seen.members[2].stream = StreamAnswer::closed;
    CHECK(only_finding(seen).kind == "label");
    seen.members[2].stream = StreamAnswer::other_key;
    CHECK(only_finding(seen).kind == "key");
}

TEST_CASE("an address that answers to another name is reported with that name", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "old"});
    seen.members[2].address = seen.members[1].address;
    seen.members[2].answers_packets = false;
    seen.members[2].is_other_node = true;
    isolate(seen, 2);
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "other-name");
    CHECK(finding.problem == "The node at 10.0.0.2:7946 does not answer to the name old, but to b.");
}

TEST_CASE("a crash loop is one finding, although members disagree about the old names", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "old-1", "old-2", "old-3"});
    const SocketAddress address = seen.members[1].address;
    for (std::size_t i = 2; i < seen.members.size(); ++i) {
        const std::string name = seen.members[i].name;
        seen.members[i] = {
            .name = name, .address = address, .is_other_node = true, .stream = StreamAnswer::understood};
        change_views(seen.members[0], [&](View& view) { view[name].address = address; });
        change_views(seen.members[1], [&](View& view) { view.erase(name); });
    }
    const Finding finding = only_finding(seen);
    CHECK_THAT(finding.problem, Catch::Contains("10.0.0.2:7946 has probably restarted 3 times"));
    CHECK(finding.members == std::vector<std::string>{"old-1", "old-2", "old-3"});
}

TEST_CASE("without UDP, the lists of others tell whether a silent member is cut off only from us",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.uses_udp = false;
    seen.paths.clear();
    seen.members[1] = {.name = "b", .address = seen.members[1].address};
    CHECK(only_finding(seen).kind == "unreachable-from-here");
    seen.members[2].last_view.value().at("b").state = NodeState::suspect;
    CHECK(only_finding(seen).kind == "unreachable");
}

TEST_CASE("packets that pass in one direction only are reported with the direction", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    path(seen, 0, 1) = {.from = 0, .to = 1, .passes_forward = false, .passes_back = true};
    path(seen, 1, 0) = {.from = 1, .to = 0, .passes_forward = true, .passes_back = false};
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "one-way");
    CHECK(finding.members == std::vector<std::string>{"b", "a"});
    CHECK(finding.problem ==
          "Packets from a do not reach b, although packets in the other direction arrive.");
}

TEST_CASE("members between which no packets pass are reported once", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    path(seen, 0, 1) = {.from = 0, .to = 1, .passes_forward = false, .passes_back = false};
    path(seen, 1, 0) = {.from = 1, .to = 0, .passes_forward = false, .passes_back = false};
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "no-path");
    CHECK(finding.problem == "No packets pass between a and b.");
}

TEST_CASE("pings between members that are not answered are reported without a direction if there is none",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    path(seen, 0, 1).is_answered = path(seen, 1, 0).is_answered = false;
    CHECK(only_finding(seen).kind == "no-path");
    CHECK(only_finding(seen).problem == "Pings between a and b are not answered.");
}

TEST_CASE("an indirect ping that was lost by chance is no finding", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    path(seen, 0, 1) = {
        .from = 0, .to = 1, .is_answered = false, .passes_forward = true, .passes_back = true};
    CHECK(diagnose(seen).empty());
}

TEST_CASE("a firewall that lets only answers in is an error on a member's host", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].answers_packets = false;
    seen.members[1].stream = GENERATE(StreamAnswer::none, StreamAnswer::refused);
    CHECK(only_finding(seen).severity == Severity::warning);
    CHECK_THAT(only_finding(seen).advice, !Contains("not affected"));
    seen.members[0].asked_from = seen.members[0].address.ip;
    CHECK(only_finding(seen).kind == "tcp-blocked");
    CHECK(only_finding(seen).severity == Severity::error);
}

TEST_CASE("an answer to a possible neighbor does not prove an address", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[0].asked_from = seen.members[0].address.ip;
    seen.members[1].answers_packets = false;
    seen.members[1].stream = GENERATE(StreamAnswer::none, StreamAnswer::refused);
    path(seen, 0, 1).is_answered = false;
    CHECK(only_finding(seen).problem == "b (10.0.0.2:7946) answers c, but not a.");
    seen.members[1].stream_failure = make_error_code(std::errc::network_unreachable);
    CHECK_THAT(only_finding(seen).problem, Contains("advertises an address"));
}

TEST_CASE("a wrong advertised address is one finding, which names a better one", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[0].asked_from = seen.members[2].asked_from = test_address(9).ip;
    seen.members[1].asked_from = seen.members[1].address.ip;
    CHECK(diagnose(seen).empty());
    isolate(seen, 1);
    path(seen, 1, 0).is_answered = path(seen, 1, 2).is_answered = false;
    const bool is_given_up = GENERATE(false, true);
    if (is_given_up) std::erase_if(seen.paths, [](const ObservedPath& any) { return any.to == 1; });
    CHECK_THAT(only_finding(seen).problem, Contains("b (10.0.0.2:7946) advertises"));
    CHECK_THAT(only_finding(seen).advice, Contains("from 10.0.0.9"));
}

TEST_CASE("a container bridge's address is blamed, unless a member has taken it over", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    const bool is_taken_over = GENERATE(false, true);
    seen.members.push_back({.name = "c",
                            .address = test_address(is_taken_over ? 1 : 9),
                            .is_other_node = true,
                            .stream = StreamAnswer::understood});
    for (ObservedMember& member : seen.members) member.asked_from = member.address.ip;
    CHECK_THAT(only_finding(seen).problem,
               Contains(is_taken_over ? "not answer to the name c" : "advertises"));
}

TEST_CASE("a limit is suggested for a gap in a list only if packets pass", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    change_views(seen.members[1], [](View& view) { view.erase("c"); });
    CHECK_THAT(only_finding(seen).advice, Contains("limits.members"));
    path(seen, 2, 1).is_answered = false;
    CHECK_THAT(diagnose(seen).back().advice, Contains("Check the network"));
}

TEST_CASE("the network is not blamed if a member misses the latest name of a crash loop", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "latest"});
    seen.members.push_back({.name = "old",
                            .address = seen.members[2].address,
                            .is_other_node = true,
                            .stream = StreamAnswer::understood});
    change_views(seen.members[1], [](View& view) { view.erase("latest"); });
    const Finding finding = diagnose(seen).at(0);
    CHECK(finding.kind == "views-differ");
    CHECK_THAT(finding.advice, Contains("10.0.0.3:7946 has restarted") && !Contains("network"));
}

TEST_CASE("no key is to be installed on a member that answers the others", "[tools][doctor]") {
    const auto [failure, problem] = GENERATE(table<Errc, std::string>({
        {Errc::not_encrypted, "sends plain text"},
        {Errc::not_decryptable, "encrypts, unlike the doctor"},
        {Errc::decrypt_failed, "encrypts with a key that the doctor lacks"},
    }));
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[1].answers_packets = false;
    seen.members[1].stream = StreamAnswer::other_key;
    seen.members[1].stream_failure = failure;
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "key");
    CHECK(finding.severity == Severity::warning);
    CHECK(finding.problem == "b (10.0.0.2:7946) " + problem + ", and answers a and c.");
    CHECK_THAT(finding.advice, Contains("right while a key is being") && !Contains("install"));

    path(seen, 0, 1).is_answered = false;
    CHECK(only_finding(seen).severity == Severity::error);
    const bool advises_to_install = only_finding(seen).advice.find("install") != std::string::npos;
    CHECK(advises_to_install == (failure != Errc::not_decryptable));
}

}  // namespace
}  // namespace memberlist::tools
