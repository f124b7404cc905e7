#include "agent/events/event_lines.hpp"

#include "agent/events/event_fields.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("a failure is the event failed, and says what it was called before", "[tools]") {
    Node node;
    node.name = "a";
    const std::string line = event_lines(NodeLeft{node, false}, 1, {OutputFormat::json}, {});
    CHECK_THAT(line, Catch::Contains(R"("event":"failed","node":"a")"));
    CHECK_THAT(line, Catch::Contains(R"("graceful":false,"members":1})"));
    CHECK_THAT(event_lines(NodeLeft{node, true}, 1, {OutputFormat::json}, {}),
               Catch::Contains(R"("event":"leave")"));
}

TEST_CASE("a line for each member of a Serf event, with its tags", "[tools]") {
    serf::Member member;
    member.name = "a";
    member.tags = {{"role", "web"}};
    const auto lines =
        serf_fields(serf::MemberEvent{serf::MemberChange::reap, {member, member}}, 3, {OutputFormat::json});
    REQUIRE(lines.size() == 2);
    CHECK(lines.front().first == std::string("reap"));
    CHECK(lines.front().second["tags"]["role"] == "web");
}

}  // namespace memberlist::agent
