// How the doctor prints its findings, and which members of a large cluster it asks.
#include "doctor/report.hpp"

#include <nlohmann/json.hpp>

#include "doctor/observer.hpp"
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

TEST_CASE("a report has a problem and an advice per finding, and a summary", "[tools][doctor]") {
    Observations seen = healthy_cluster({"a", "b"});
    CHECK(report_lines(seen, {}) == std::vector<std::string>{"Asked 2 members: no problems found."});
    const std::vector<Finding> findings{{.severity = Severity::error,
                                         .kind = "k",
                                         .members = {},
                                         .problem = "It is broken.",
                                         .advice = "Mend it."}};
    CHECK(report_lines(seen, findings) == std::vector<std::string>{"error:   It is broken.",
                                                                   "advice:  Mend it.",
                                                                   "Asked 2 members: 1 error, 0 warnings."});
    seen.listed = 5000;
    CHECK(report_lines(seen, {}).back() == "Asked a sample of 2 out of 5000 members: no problems found.");
}

TEST_CASE("findings with the same advice share it, and a long list is cut", "[tools][doctor]") {
    const Observations seen = healthy_cluster({"a"});
    const auto lines_for = [&](std::size_t count) {
        return report_lines(seen, std::vector<Finding>(count, {.severity = Severity::warning,
                                                               .kind = "k",
                                                               .members = {},
                                                               .problem = "It is broken.",
                                                               .advice = "Mend it."}));
    };
    CHECK(lines_for(9).size() == 9 + 2);
    const auto lines = lines_for(20);
    REQUIRE(lines.size() == 8 + 3);
    CHECK(lines[8] == "warning: 12 more have the same problem; --json lists them.");
    CHECK(lines[9] == "advice:  Mend it.");
}

TEST_CASE("long sentences continue below their beginning", "[tools][doctor]") {
    std::string sentence = "It";
    for (int i = 0; i < 30; ++i) sentence += " is broken";
    const auto lines = report_lines(healthy_cluster({"a"}), {{.severity = Severity::error,
                                                              .kind = "k",
                                                              .members = {},
                                                              .problem = sentence,
                                                              .advice = "Mend it."}});
    REQUIRE(lines.size() == 4 + 2);
    CHECK(lines[1].starts_with("         is broken") != lines[1].starts_with("         broken"));
    for (const std::string& line : lines) CHECK(line.size() <= 100);
}

TEST_CASE("a report in JSON keeps names that are not UTF-8 distinct", "[tools][doctor]") {
    const Observations seen = healthy_cluster({"a"});
    const auto name_in_report = [&](const std::string& name) {
        const std::vector<Finding> findings{
            {.severity = Severity::warning, .kind = "k", .members = {name}, .problem = {}, .advice = {}}};
        const auto report = nlohmann::json::parse(report_json(seen, findings));
        CHECK(report["warnings"] == 1);
        return report["findings"][0]["members"][0];
    };
    CHECK(name_in_report("a") == nlohmann::json{{"name", "a"}});
    CHECK(name_in_report("\xff") != name_in_report("\xfe"));
}

TEST_CASE("a sample prefers members in trouble for half of its places", "[tools][doctor]") {
    std::vector<ObservedMember> members;
    const auto count_dead = [&](std::size_t alive, std::size_t dead, std::size_t most) {
        members.assign(alive, {.name = "a"});
        members.resize(alive + dead, {.name = "d", .state = NodeState::dead});
        const auto sample = choose_sample(members, most);
        CHECK(sample.size() == std::min(most, alive + dead));
        return std::count_if(sample.begin(), sample.end(),
                             [](const ObservedMember& member) { return member.state == NodeState::dead; });
    };
    CHECK(count_dead(100, 2, 10) == 2);
    CHECK(count_dead(100, 50, 10) == 5);
    CHECK(count_dead(3, 50, 10) == 7);
    CHECK(count_dead(3, 2, 10) == 2);
}

}  // namespace
}  // namespace memberlist::tools
