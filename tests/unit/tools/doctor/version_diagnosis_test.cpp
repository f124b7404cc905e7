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

}  // namespace
}  // namespace memberlist::tools
