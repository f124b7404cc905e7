// Swim::remove_failed_node: the application declares that a failed member has left for good.
#include "core/rules/failure_rules.hpp"
#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace std::chrono_literals;

namespace {

// A script in which n2 has failed at incarnation 3, and all news of that has been sent.
struct FailedMember : test::SwimScript {
    explicit FailedMember(const core::SwimConfig& config = {}) : SwimScript(config) {
        alive("n2", 3);
        dead("n2", 3, "n3");
        swim.drop_gossip();
    }
    bool remove(std::string_view name) {
        const bool is_known = swim.remove_failed_node(now, name, effects);
        collect();
        return is_known;
    }
    bool looks_for(std::string_view name) const { return swim.state().lost.find(name) != nullptr; }
};

}  // namespace

TEST_CASE("a failed member that is declared to have left is not looked for, and the others are told") {
    FailedMember s;
    const bool is_forgotten = GENERATE(false, true);
    if (is_forgotten) s.run_for(90s);
    REQUIRE(s.knows("n2") == !is_forgotten);
    REQUIRE(s.looks_for("n2"));
    CHECK(s.remove("n2"));
    CHECK_FALSE(s.looks_for("n2"));
    s.alive("n4");
    s.run_for(1s);
    const auto told = s.sent_of(wire::MessageType::dead);
    REQUIRE_FALSE(told.empty());
    CHECK(told[0].as<wire::Dead>().node == "n2");
    CHECK(told[0].as<wire::Dead>().from == "n2");  // as if it had said so itself
    CHECK(told[0].as<wire::Dead>().incarnation == 3);
    CHECK_FALSE(s.remove("n2"));
}

TEST_CASE("an unreachable member that is declared to have left has left") {
    core::SwimConfig config;
    config.unreachable_first = true;
    FailedMember s(config);
    s.alive("n4");
    s.suspect("n4", 1, "n5");
    s.run_for(4s);
    REQUIRE(s.member("n4").is_unreachable);
    CHECK(s.remove("n4"));
    CHECK(s.member("n4").state == NodeState::left);
    CHECK(s.events_of<NodeLeft>().back().graceful);
    CHECK_FALSE(s.looks_for("n4"));
}

TEST_CASE("only a member that has failed can be declared to have left") {
    FailedMember s;
    s.alive("n4");
    s.alive("n5");
    s.dead("n5", 1, "n5");
    s.swim.drop_gossip();
    for (const char* name : {"self", "n4", "n5", "nobody"}) CHECK_FALSE(s.remove(name));
    CHECK(s.member("n4").state == NodeState::alive);
    CHECK(s.queued() == 0);
}

TEST_CASE("a leave of a member that we look for is passed on once") {
    FailedMember s;
    s.dead("n2", 2, "n2");  // from before it failed
    CHECK(s.looks_for("n2"));
    CHECK(s.queued() == 0);
    s.dead("n2", 3, "n2");
    CHECK_FALSE(s.looks_for("n2"));
    CHECK(s.queued() == 1);
    s.swim.drop_gossip();
    s.dead("n2", 3, "n2");
    CHECK(s.queued() == 0);
}

TEST_CASE("a leave that the member could not refute is ignored") {
    FailedMember s;
    s.dead("n2", core::incarnation_last, "n2");
    CHECK(s.queued() == 0);
    CHECK(s.looks_for("n2"));
}
