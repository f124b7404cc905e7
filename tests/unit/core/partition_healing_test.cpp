#include "core/sync/reconnector.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;
using core::ClusterMatch;

namespace {

// A configuration in which only healing is active.
core::SwimConfig healing_only() {
    core::SwimConfig config;
    config.probe_interval = 10h;
    config.gossip_interval = 0s;
    config.push_pull_interval = 0s;
    return config;
}

struct Script : SwimScript {
    explicit Script(const core::SwimConfig& config = healing_only()) : SwimScript(config) {}

    // The member that lives at `address` tells us in a push/pull that it is alive.
    void hear(std::string_view name, const SocketAddress& address) {
        const Bytes versions{1, 5, 2, 0, 0, 0};
        const wire::PushPull table{.join = false,
                                   .nodes = {{.name = name,
                                              .address = address.ip.wire_bytes(),
                                              .port = address.port,
                                              .meta = {},
                                              .incarnation = 1,
                                              .state = static_cast<std::int64_t>(NodeState::alive),
                                              .versions = BytesView(versions)}},
                                   .user_state = {}};
        REQUIRE(merge_all(swim, now, address, table, false, effects));
        collect();
    }
    void hear(std::string_view name) { hear(name, address_of(name)); }
    void lose(std::string_view name) {
        hear(name);
        dead(name, 1, "n9");
    }
    // Lets time pass. Nobody answers when we look.
    void run_unanswered(Duration duration) {
        for (const TimePoint end = now + duration; now < end;) {
            run_for(1s);
            while (ended_ < looks.size()) end_look(looks[ended_++], ClusterMatch::no_answer);
        }
    }

private:
    std::size_t ended_ = 0;
};

}  // namespace

// --- whom we look for ----------------------------------------------------------------------------

TEST_CASE("fifty forged members that are alive and then dead cause no connection at all") {
    core::SwimConfig config;
    config.gossip_interval = 0s;
    SwimScript s(config);
    for (int i = 0; i < 50; ++i) {
        const std::string name = "forged" + std::to_string(i);
        s.alive(name, 1, "10.6.6.6:" + std::to_string(1000 + i));
        s.dead(name, 1, "n9");
    }
    CHECK(s.swim.state().lost.size() == 50);
    s.run_for(24h);
    CHECK(s.looks.empty());
    CHECK(s.stream_pings.empty());
    CHECK(s.syncs.empty());
    CHECK(s.sent_of(wire::MessageType::ping).empty());
}

TEST_CASE("a member is heard when it acks our ping, but not when a helper passes the ack on") {
    SwimScript s;
    s.alive("n2");
    while (s.sent_of(wire::MessageType::ping).empty()) s.run_for(1ms);
    const std::uint32_t seq_no = s.sent_of(wire::MessageType::ping)[0].as<wire::Ping>().seq_no;
    CHECK_FALSE(s.member("n2").has_answered);
    SECTION("by packet") {
        s.message(wire::Ack{.seq_no = seq_no, .payload = {}}, "10.0.0.2:7946");
        CHECK(s.member("n2").has_answered);
    }
    SECTION("by stream") {
        s.run_for(600ms);
        s.swim.on_stream_ack(s.now, at("10.0.0.2:7946"), seq_no, s.effects);
        CHECK(s.member("n2").has_answered);
    }
    SECTION("through a sidecar") {
        s.message(wire::Ack{.seq_no = seq_no, .payload = {}}, "127.0.0.6:40000");
        CHECK(s.member("n2").has_answered);
    }
    SECTION("not through another member") {
        s.run_for(600ms);
        s.message(wire::Ack{.seq_no = seq_no, .payload = {}}, "10.0.0.3:7946");
        CHECK_FALSE(s.member("n2").has_answered);
    }
    SECTION("not with another sequence number") {
        s.message(wire::Ack{.seq_no = seq_no + 1, .payload = {}}, "10.0.0.2:7946");
        CHECK_FALSE(s.member("n2").has_answered);
    }
}

TEST_CASE("a member is heard when its own push/pull lists it, not when another one does") {
    Script s;
    s.hear("n2");
    s.hear("n3", at("10.0.0.33:7946"));
    s.alive("n4");
    s.hear("n4", at("10.0.0.44:7946"));  // another node of that name
    CHECK(s.member("n2").has_answered);
    CHECK(s.member("n3").has_answered);
    CHECK_FALSE(s.member("n4").has_answered);
}

TEST_CASE("a member must be heard again after it moves, but not after it returns to its address") {
    auto config = healing_only();
    config.probe_interval = 1s;  // forgets the dead
    Script s(config);
    s.lose("n2");
    s.run_for(90s);
    REQUIRE_FALSE(s.knows("n2"));
    s.alive("n2", 2);
    CHECK(s.member("n2").has_answered);
    s.dead("n2", 2, "n2");
    s.alive("n2", 3, "10.0.0.77:7946");
    CHECK_FALSE(s.member("n2").has_answered);
}

TEST_CASE("a lost member is no longer looked for once we hear that it left") {
    Script s(core::SwimConfig{});
    s.alive("n2", 3);
    s.alive("n3");
    s.dead("n2", 3, "n3");
    s.alive("n3", 2);
    s.run_for(90s);
    REQUIRE_FALSE(s.knows("n2"));
    REQUIRE(s.swim.state().lost.find("n2") != nullptr);
    s.dead("n2", 3, "n2");
    CHECK(s.swim.state().lost.find("n2") == nullptr);
}

TEST_CASE("a member that is back, or has left, is not looked for") {
    Script s;
    for (const char* name : {"n2", "n3", "n4"}) s.hear(name);
    s.dead("n2", 1, "n9");
    s.alive("n2", 2);       // back
    s.dead("n3", 1, "n3");  // left
    s.dead("n4", 1, "n9");  // believed dead,
    s.dead("n4", 1, "n4");  // but in fact it left
    s.run_unanswered(10min);
    CHECK(s.looks.empty());
}

TEST_CASE("a lost member whose address belongs to another live member is skipped") {
    Script s;
    s.lose("n2");
    SECTION("and forgotten if we have heard the other one") {
        s.hear("new name", SwimScript::address_of("n2"));
        s.run_unanswered(16s);
        CHECK(s.swim.state().lost.find("n2") == nullptr);
    }
    SECTION("but not forgotten if we only know of the other one by hearsay") {
        s.alive("new name", 1, "10.0.0.2:7946");
        s.run_unanswered(5min);
        CHECK(s.looks.empty());
        s.dead("new name", 1, "n9");
        s.run_unanswered(1min);
        CHECK_FALSE(s.looks.empty());
        return;
    }
    SECTION("and forgotten if the address is ours") {
        s.hear("former name", at("10.0.0.1:7946"));
        s.dead("former name", 1, "n9");
        s.hear("new name", SwimScript::address_of("n2"));
        s.run_unanswered(16s);
        CHECK(s.swim.state().lost.size() == 0);
    }
    CHECK(s.looks.empty());
}

// --- what we do ----------------------------------------------------------------------------------

TEST_CASE("a lost member that belongs to our cluster is offered a join, any other node is not") {
    Script s;
    s.lose("n2");
    s.run_for(16s);
    REQUIRE(s.looks.size() == 1);
    CHECK(s.looks[0].to == SwimScript::address_of("n2"));
    CHECK(s.looks[0].name == "n2");
    CHECK(s.syncs.empty());
    SECTION("ours") {
        s.end_look(s.looks[0], ClusterMatch::ours);
        REQUIRE(s.syncs.size() == 1);
        CHECK(s.syncs[0].to == SwimScript::address_of("n2"));
        CHECK(s.syncs[0].purpose == core::PushPullPurpose::reconnect);
    }
    SECTION("another one") {
        s.end_look(s.looks[0], GENERATE(ClusterMatch::foreign, ClusterMatch::no_answer));
        CHECK(s.syncs.empty());
    }
    s.run_for(16s);
    CHECK(s.looks.size() == 2);
}

// --- how often -----------------------------------------------------------------------------------

TEST_CASE("a lost member is tried four times a minute at first, and every five minutes in the end") {
    Script s;
    s.lose("n2");
    s.run_unanswered(5min);
    CHECK(s.looks.size() >= 19);
    CHECK(s.looks.size() <= 21);
    s.run_unanswered(55min);
    CHECK(s.looks.size() <= 80);
    s.run_unanswered(23h - 1min);
    CHECK(s.looks.size() >= 300);
    CHECK(s.looks.size() <= 400);
    const std::size_t before = s.looks.size();
    s.run_unanswered(1h);  // after heal_retention it is forgotten
    CHECK(s.looks.size() <= before + 1);
}

TEST_CASE("a node makes four attempts a minute at most, however many members are lost") {
    Script s;
    for (int i = 0; i < 200; ++i) {
        const std::string name = "n" + std::to_string(i);
        s.hear(name, at("10.1.0." + std::to_string(i) + ":7946"));
        s.dead(name, 1, "n9");
    }
    s.run_unanswered(10min);
    CHECK(s.looks.size() >= 39);
    CHECK(s.looks.size() <= 41);
}

TEST_CASE("former members are forgotten after heal_retention, with or without healing") {
    core::SwimConfig config;
    config.heal_interval = GENERATE(as<Duration>(), 0s, 15s);
    config.heal_retention = 1h;
    Script s(config);
    s.hear("n2");
    s.dead("n2", 1, "n2");
    s.run_for(59min);
    CHECK(s.swim.state().former.size() == 1);
    s.run_for(2min);
    CHECK(s.swim.state().former.size() == 0);
}

TEST_CASE("a node looks at one address at a time") {
    Script s;
    s.lose("n2");
    s.lose("n3");
    s.run_for(10min);
    REQUIRE(s.looks.size() == 1);
    s.end_look(s.looks[0], ClusterMatch::no_answer);
    s.run_for(16s);
    CHECK(s.looks.size() == 2);
}

TEST_CASE("the members of a large cluster share the search for a few lost ones") {
    Script s;
    for (int i = 2; i < 102; ++i) s.hear("n" + std::to_string(i));
    s.dead("n2", 1, "n3");
    s.run_unanswered(100 * 15s);
    // With a hundred members, we expect two attempts in a hundred intervals.
    CHECK(s.looks.size() <= 10);
}

TEST_CASE("healing can be switched off, and ends when we leave") {
    auto config = healing_only();
    config.heal_interval = 0s;
    Script off(config);
    off.lose("n2");
    off.run_unanswered(10min);
    CHECK(off.looks.empty());
    CHECK(off.swim.state().lost.size() == 0);

    Script leaver;
    leaver.lose("n2");
    leaver.swim.leave(leaver.now, OpId{1}, leaver.effects);
    leaver.run_unanswered(10min);
    CHECK(leaver.looks.empty());
}
