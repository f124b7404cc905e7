// What happens when the member table reaches its limits.
#include "core/rules/membership.hpp"
#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

TEST_CASE("the member table and the length of names are bounded") {
    core::SwimConfig config;
    config.limits.members = 3;
    SwimScript s(config);
    s.alive("n1");
    s.alive("n2");
    s.alive("n3");
    CHECK_FALSE(s.knows("n3"));
    s.alive(std::string(config.name_bytes_max + 1, 'x'), 1, "10.0.0.9:1");
    CHECK(s.swim.state().drops[Errc::limit_exceeded] == 2);
}

TEST_CASE("the total memory of all members is bounded") {
    core::SwimConfig config;
    config.limits.members_bytes = 600;
    SwimScript s(config);
    s.alive("n1", 1, {}, std::string(100, 'm'));
    s.alive("n2", 1, {}, std::string(100, 'm'));
    CHECK(s.knows("n2"));
    s.alive("n3", 1);
    CHECK_FALSE(s.knows("n3"));
    s.alive("n2", 2, {}, std::string(300, 'm'));
    CHECK(s.member("n2").incarnation == 1);
    s.alive("n2", 2, {}, std::string(50, 'm'));
    CHECK(s.member("n2").incarnation == 2);
    CHECK(s.swim.state().drops[Errc::limit_exceeded] == 2);
}

TEST_CASE("a member that has answered us can return to a table full of invented members") {
    core::SwimConfig config;
    config.limits.members_bytes = 2'000;
    SwimScript s(config);
    const std::string meta(100, 'm');
    s.alive("n2", 1, {}, meta);
    s.answer_next_ping();
    SECTION("after a forged message has shortened its record") { s.alive("n2", 2); }
    SECTION("after the table has forgotten it") {
        s.dead("n2", 1, "n9");
        s.run_for(90s);
        REQUIRE_FALSE(s.knows("n2"));
    }
    SECTION("after a forged leave, when the table has forgotten it") {
        s.dead("n2", 1, "n2");
        s.run_for(90s);
        REQUIRE_FALSE(s.knows("n2"));
    }
    SECTION("after the table has forgotten it, and a forged leave") {
        s.dead("n2", 1, "n9");
        s.run_for(90s);
        s.dead("n2", 1, "n2");
        REQUIRE_FALSE(s.knows("n2"));
    }
    for (int i = 0; i < 100; ++i) s.alive("invented" + std::to_string(i));
    REQUIRE_FALSE(s.knows("invented99"));
    s.dead("n2", 2, "n9");
    s.alive("n2", 3, {}, meta);
    REQUIRE(s.knows("n2"));
    CHECK(s.member("n2").state == NodeState::alive);
    CHECK(s.member("n2").meta().size() == meta.size());
    // The limit holds for it, too.
    s.alive("n2", 4, {}, std::string(1'000, 'm'));
    CHECK(s.member("n2").incarnation == 3);
    CHECK(s.swim.state().members.bytes() <= config.limits.members_bytes);
}

TEST_CASE("a member that has answered us can return although invented members have taken all other places") {
    core::SwimConfig config;
    config.limits.members = 16;
    SwimScript s(config);
    s.alive("n2");
    s.answer_next_ping();
    s.dead("n2", 1, "n9");
    s.run_for(90s);
    REQUIRE_FALSE(s.knows("n2"));
    for (int i = 0; i < 100; ++i) s.alive("invented" + std::to_string(i));
    CHECK(s.swim.state().members.size() == 14);
    s.alive("n3");
    CHECK_FALSE(s.knows("n3"));
    s.alive("n2", 2);
    CHECK(s.knows("n2"));
}

TEST_CASE("a full table forgets the long dead and admits newcomers before its probe round ends") {
    core::SwimConfig config;
    config.limits.members = 200;
    SwimScript s(config);
    for (int i = 0; i < 200; ++i) s.alive("invented" + std::to_string(i));
    s.dead("invented0", 1, "n9");
    s.alive("n2");
    REQUIRE_FALSE(s.knows("n2"));
    s.run_for(40s);  // at one probe per second at most, the round takes 174 s
    CHECK_FALSE(s.knows("invented0"));
    s.alive("n2");
    CHECK(s.knows("n2"));
}
