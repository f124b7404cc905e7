// What the doctor concludes from the protocol versions in the members' lists.
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("mixed versions are a warning, and an error if members do not understand each other",
          "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    const auto set_version = [&](const ProtocolVersions& versions) {
        for (ObservedMember& member : seen.members)
            change_views(member, [&](View& view) { view["c"].versions = versions; });
    };
    set_version({.protocol = 3});
    Finding finding = only_finding(seen);
    CHECK(finding.kind == "versions");
    CHECK(finding.severity == Severity::warning);
    CHECK(finding.members == std::vector<std::string>{"c"});
    CHECK(finding.problem ==
          "The members run different versions: a and b speak protocol 2 (supported: 1 to 5); c speaks "
          "protocol 3 (supported: 1 to 5).");
    set_version({.delegate_min = 4, .delegate_max = 5, .delegate = 4});
    CHECK(only_finding(seen).severity == Severity::error);
    CHECK_THAT(only_finding(seen).problem, Contains("c speaks application protocol 4 (supported: 4 to 5)"));
}

constexpr ProtocolVersions no_versions{0, 0, 0, 0, 0, 0};
constexpr ProtocolVersions serf_versions{1, 5, 2, 2, 5, 4};

// Adds a member to the list of `viewer`.
void remember(ObservedMember& viewer, NodeState state, const ProtocolVersions& versions) {
    change_views(viewer, [&](View& view) {
        view["old"] = {.address = test_address(9), .state = state, .versions = versions};
    });
}

TEST_CASE("a departed member whose versions keep Go nodes from joining is named", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b", "c"});
    const NodeState state = GENERATE(NodeState::dead, NodeState::left);
    for (const std::size_t i : {0U, 1U}) remember(seen.members[i], state, no_versions);
    const Finding finding = only_finding(seen);
    CHECK(finding.kind == "versions");
    CHECK(finding.severity == Severity::error);
    CHECK(finding.members == std::vector<std::string>{"old"});
    CHECK(finding.problem ==
          "a and b still list old, which has failed or left, with protocol version 0, whereas the live "
          "members support 1 to 5.");
    for (const std::size_t i : {0U, 1U}) remember(seen.members[i], state, serf_versions);
    CHECK_THAT(only_finding(seen).problem,
               Contains("application protocol version 4, whereas the live members support only 0"));
}

TEST_CASE("a departed member is no finding if Go nodes accept the lists that have it", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    SECTION("only the version that it spoke counts, not those that it supported") {
        const std::uint8_t spoken = GENERATE(std::uint8_t{1}, std::uint8_t{5});
        remember(seen.members[0], NodeState::left,
                 {.protocol_min = 9, .protocol_max = 9, .protocol = spoken});
    }
    SECTION("it is forgotten during the check") {
        remember(seen.members[0], NodeState::left, no_versions);
        seen.members[0].last_view.value().erase("old");
    }
    CHECK(diagnose(seen).empty());
}

TEST_CASE("a departed member is not blamed for the versions of others", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    change_views(seen.members[1], [](View& view) { view["b"].versions = serf_versions; });
    SECTION("in another cluster") {
        change_views(seen.members[0], [](View& view) { view.erase("b"); });
        change_views(seen.members[1], [](View& view) { view.erase("a"); });
    }
    SECTION("in its own cluster") {}
    SECTION("that are only suspected, which Go leaves out of the range") {
        change_views(seen.members[1], [](View& view) {
            view["a"].state = NodeState::suspect;
            view["a"].versions = {1, 5, 2, 2, 3, 3};
        });
    }
    remember(seen.members[1], NodeState::left, serf_versions);
    for (const Finding& finding : diagnose(seen)) CHECK(std::ranges::count(finding.members, "old") == 0);
}

}  // namespace
}  // namespace memberlist::tools
