// Verdicts that come too early from others, or too late from our own timer.
#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::verdicts_test {
namespace {

core::SwimConfig doubting() {
    core::SwimConfig config;
    config.doubt_early_verdicts = true;
    return config;
}

TEST_CASE("another node's verdict counts once our suspicion is half the shortest timeout old") {
    SwimScript s(doubting());
    for (const char* name : {"n2", "n3", "n4", "n5"}) s.alive(name);
    s.dead("n2", 1, "n3");
    s.run_for(1'999ms);
    s.dead("n2", 1, "n3");
    REQUIRE(s.member("n2").state == NodeState::suspect);
    SECTION("it comes again") {
        s.run_for(1ms);
        s.dead("n2", 1, "n3");
    }
    SECTION("nobody confirms it, and the shortest timeout passes") { s.run_for(2'001ms); }
    CHECK(s.member("n2").state == NodeState::dead);
}

TEST_CASE("leaves, and verdicts that need no suspicion, are not doubted") {
    core::SwimConfig config = doubting();
    const char* from = "n3";
    SECTION("a leave") { from = "n2"; }
    SECTION("closed ports") { config.detect_closed_ports = true; }
    SECTION("unreachable first") { config.unreachable_first = true; }
    SECTION("by default") { config = {}; }
    SwimScript s(config);
    s.alive("n2");
    s.dead("n2", 1, from);
    CHECK(s.member("n2").is_gone());
}

TEST_CASE("with closed ports, only the verdict of a member that was just cut off is doubted") {
    core::SwimConfig config = doubting();
    config.detect_closed_ports = true;
    SwimScript s(config);
    for (const char* name : {"victim", "judge", "witness"}) s.alive(name);
    bool is_doubted = true;
    SECTION("the judge is merely new") { is_doubted = false; }
    SECTION("it has left and returned") {
        s.dead("judge", 1, "judge");
        s.alive("judge", 2);
        is_doubted = false;
    }
    SECTION("it is dead here") { s.dead("judge", 1, "witness"); }
    SECTION("it was dead here") {
        s.dead("judge", 1, "witness");
        s.alive("judge", 2);
        is_doubted = GENERATE(true, false);
        s.now += is_doubted ? 23s : 24s;  // the longest timeout
    }
    SECTION("only the list of lost members still has it") {
        s.dead("judge", 1, "witness");
        s.run_for(1min);
        REQUIRE_FALSE(s.knows("judge"));
        s.alive("victim", 2);
        if (GENERATE(false, true)) s.alive("judge", 2);
    }
    s.dead("victim", 2, "judge");
    CHECK(s.member("victim").state == (is_doubted ? NodeState::suspect : NodeState::dead));
}

TEST_CASE("with closed ports, a verdict is doubted if another member was just a suspect") {
    core::SwimConfig config = doubting();
    config.detect_closed_ports = true;
    SwimScript s(config);
    for (const char* name : {"victim", "judge", "other"}) s.alive(name);
    bool is_doubted = false;
    SECTION("only the victim was one") {
        s.suspect("victim", 1, "judge");
        s.alive("victim", 2);
    }
    SECTION("it still is") {
        s.suspect("other", 1, "victim");
        is_doubted = GENERATE(true, false);
        s.now += is_doubted ? 2'000ms : 1'999ms;  // half the shortest timeout
    }
    SECTION("it has refuted") {
        s.suspect("other", 1, "victim");
        s.alive("other", 2);
        is_doubted = GENERATE(true, false);
        s.now += is_doubted ? 23s : 24s;  // the longest timeout
    }
    SECTION("it has failed, and perhaps restarted") {
        s.suspect("other", 1, "victim");
        s.dead("other", 1, "judge");
        if (GENERATE(false, true)) s.alive("other", 2);
    }
    s.dead("victim", 2, "judge");
    CHECK(s.member("victim").state == (is_doubted ? NodeState::suspect : NodeState::dead));
}

TEST_CASE("a probe that ends late waits once more for its ack") {
    SwimScript s;
    s.alive("n2");
    for (int i = 0; i < 5'000 && s.sent_of(wire::MessageType::ping).empty(); ++i) s.run_for(1ms);
    const std::uint32_t ping = s.sent_of(wire::MessageType::ping).at(0).as<wire::Ping>().seq_no;
    const auto stall_for = [&](Duration time) {
        s.now += time;
        s.run_for(0s);
    };
    stall_for(1'500ms);
    const bool is_acked = GENERATE(true, false);
    if (is_acked) s.message(wire::Ack{.seq_no = ping, .payload = {}});
    stall_for(1'500ms);
    CHECK(s.member("n2").state == (is_acked ? NodeState::alive : NodeState::suspect));
}

TEST_CASE("a late round of gossip lowers our health only during a large backlog") {
    SwimScript s;
    const int members = GENERATE(20, 200);
    for (int i = 2; i < members; ++i) s.alive("n" + std::to_string(i));
    const bool is_late = GENERATE(false, true);
    if (is_late) s.now += 700ms;
    s.run_for(is_late ? 0ms : 700ms);
    CHECK(s.swim.state().awareness.score() == (is_late && members == 200 ? 1 : 0));
}

}  // namespace
}  // namespace memberlist::test::verdicts_test
