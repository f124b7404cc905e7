// What the doctor concludes from what the members say about each other.
#include "doctor/view_diagnosis.hpp"

#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("members that do not see each other are reported once for each part", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c", "d"});
    for (const std::size_t i : {0U, 1U})
        change_views(seen.members[i],
                     [](View& view) { view["c"].state = view["d"].state = NodeState::dead; });
    for (const std::size_t i : {2U, 3U})
        change_views(seen.members[i], [](View& view) {
            view.erase("a");
            view.erase("b");
        });
    const auto findings = diagnose(seen);
    REQUIRE(findings.size() == 2);
    CHECK(findings[0].kind == "views-differ");
    CHECK(findings[0].severity == Severity::error);
    CHECK(findings[0].problem ==
          "a and b do not see c and d, although they answer and others list them as alive.");
    CHECK_THAT(findings[1].problem, Contains("c and d do not see a and b"));
}

TEST_CASE("news that spread while we looked are no difference", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members[0].first_view->erase("c");
    CHECK(diagnose(seen).empty());
    seen.members[0].last_view->erase("c");
    CHECK(only_finding(seen).kind == "views-differ");
}

TEST_CASE("a difference about a member that was not asked is only a warning", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    seen.members.pop_back();
    seen.paths.clear();
    change_views(seen.members[0], [](View& view) { view.erase("c"); });
    CHECK(only_finding(seen).severity == Severity::warning);
    CHECK(only_finding(seen).problem == "a does not see c, although others list it as alive.");
}

TEST_CASE("a name at two addresses is an error", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    change_views(seen.members[2], [](View& view) { view["b"].address = test_address(9); });
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "name-conflict");
    CHECK(finding.severity == Severity::error);
    CHECK(finding.problem ==
          "Members disagree about the address of b: 10.0.0.2:7946 according to a and b, and 10.0.0.9:7946 "
          "according to c.");
    seen.members.push_back({.name = "b",
                            .address = test_address(9),
                            .answers_packets = true,
                            .stream = StreamAnswer::understood,
                            .packet_bytes = 1400});
    CHECK(only_finding(seen).kind == "name-conflict");
    CHECK(only_finding(seen).problem == "2 nodes use the name b, at 10.0.0.2:7946 and 10.0.0.9:7946.");
}

TEST_CASE("an incarnation close to the highest is odd", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    for (ObservedMember& member : seen.members)
        change_views(member, [](View& view) { view["b"].incarnation = 0xffff'fff0U; });
    CHECK(only_finding(seen).kind == "incarnation");
    CHECK_THAT(only_finding(seen).problem, Contains("4294967280"));
}

TEST_CASE("an incarnation that keeps rising is odd", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    const auto set_last = [&](std::uint32_t incarnation) {
        for (ObservedMember& member : seen.members) (*member.last_view)["b"].incarnation = incarnation;
    };
    set_last(2);
    CHECK(diagnose(seen).empty());
    set_last(5);
    CHECK(only_finding(seen).problem ==
          "The incarnation of b (10.0.0.2:7946) rose from 1 to 5 during the check.");
}

TEST_CASE("a member that is behind its own incarnation is odd", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    change_views(seen.members[0], [](View& view) { view["b"].incarnation = 8; });
    CHECK(only_finding(seen).kind == "incarnation");
    CHECK_THAT(only_finding(seen).problem, Contains("a lists b") && Contains("at incarnation 8"));
}

}  // namespace
}  // namespace memberlist::tools
