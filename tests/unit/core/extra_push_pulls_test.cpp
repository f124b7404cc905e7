// When a node dials outside its schedule: to catch up, to look at a suspect, or to find the lost.
#include "support/catch.hpp"
#include "support/log_recorder.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::extra_push_pulls_test {
namespace {

using core::ClusterMatch;

core::SwimConfig quiet() {
    core::SwimConfig config;
    config.probe_interval = config.gossip_interval = config.heal_interval = 0s;
    config.push_pull_interval = 1h;
    return config;
}

// A Serf node whose snapshot has `failed` members, from n2 on.
struct Restarted {
    explicit Restarted(int failed, const core::SwimConfig& config = quiet())
        : s(config, {}, 1, log.logger()) {
        LayerConfig serf{.layer = &layer, .policy = serf_policy, .reconnect_interval = 30s, .previous = {}};
        for (int i = 0; i < failed; ++i) {
            const std::string name = "n" + std::to_string(2 + i);
            serf.previous.push_back({name, SwimScript::address_of(name), true, true});
        }
        s.swim.attach_layer(s.now, serf);
    }
    // Lets time pass, and returns the number of looks. Each ends with `verdict`.
    std::size_t look_for(Duration time, ClusterMatch verdict = ClusterMatch::no_answer) {
        std::size_t count = 0;
        for (const TimePoint end = s.now + time; s.now < end;) {
            s.run_for(1s);
            count += s.looks.size();
            for (const auto& look : std::exchange(s.looks, {})) s.end_look(look, verdict);
        }
        return count;
    }
    bool has_logged(std::string_view words) const {
        return std::ranges::any_of(
            log.lines, [&](const std::string& line) { return line.find(words) != std::string::npos; });
    }

    UpperLayer layer;
    LogRecorder log;
    SwimScript s;
};

TEST_CASE("a refutation starts no push/pull if push/pulls are off") {
    core::SwimConfig config = quiet();
    config.push_pull_interval = GENERATE(0h, 1h);
    Restarted node(0, config);
    node.s.alive("n2");
    node.s.suspect("self", 1, "n2");
    CHECK(node.s.syncs.empty() == (config.push_pull_interval == 0h));
}

TEST_CASE("the push/pull after a refutation waits until there is a peer") {
    Restarted node(0);
    node.s.suspect("self", 1, "n2");
    node.s.alive("n2");
    CHECK(node.s.syncs.size() == 1);
}

TEST_CASE("news that fits one packet is no reason to catch up") {
    core::SwimConfig config = quiet();
    config.gossip_interval = 200ms;
    SwimScript s(config);
    s.alive("n2");
    s.run_for(10s);
    CHECK(s.syncs.empty());
}

TEST_CASE("the last push/pull of catching up keeps a second's distance from the one before") {
    core::SwimConfig config = quiet();
    config.gossip_interval = 200ms;
    SwimScript s(config);
    for (int i = 2; i <= 40; ++i) s.alive("n" + std::to_string(i), 1, {}, std::string(200, 'm'));
    for (int i = 0; i < 20 && s.syncs.empty(); ++i) s.run_for(100ms);
    wire::PushPull reply;
    wire::PushNodeState& news = reply.nodes.emplace_back();
    news.name = "n2";
    news.incarnation = 1;
    news.state = static_cast<std::int64_t>(NodeState::left);
    REQUIRE(merge_all(s.swim, s.now, s.syncs.at(0).to, reply, false, s.effects));
    s.swim.drop_gossip();
    s.run_for(800ms);
    CHECK(s.syncs.size() == 1);
    s.run_for(400ms);
    CHECK(s.syncs.size() == 2);
}

TEST_CASE("a state stays readable if its header shrinks because members are forgotten meanwhile") {
    core::SwimConfig config = quiet();
    config.probe_interval = 1s;
    config.gossip_to_the_dead_time = 100ms;
    config.members_encoded_per_step = 1;
    SwimScript s(config);
    for (int i = 2; i <= 200; ++i) {  // a count above 127 takes more bytes
        const std::string name = "n" + std::to_string(i);
        s.alive(name);
        s.dead(name, 1, name);
    }
    core::LocalState state(false);
    REQUIRE_FALSE(s.swim.encode(state));
    s.run_for(3s);
    while (!s.swim.encode(state)) {
    }
    CHECK(state.message == local_state(s.swim, false));
}

TEST_CASE("a node of a large cluster looks at few of the suspects") {
    core::SwimConfig config = quiet();
    config.probe_interval = 1s;
    SwimScript s(config);
    for (int i = 2; i <= 100; ++i) s.alive("n" + std::to_string(i));
    for (int i = 2; i < 22; ++i) {
        s.suspect("n" + std::to_string(i), 1, "n100");
        s.run_for(1s);
    }
    CHECK(s.suspect_looks.size() < 8);  // one in twenty, on average
}

TEST_CASE("of a snapshot with too many members, the first ones are dialed") {
    core::SwimConfig config = quiet();
    config.lost_members_max = 2;
    Restarted node(20, config);
    node.s.run_for(1s);
    REQUIRE(node.s.looks.size() == 2);
    CHECK(node.s.looks[0].name == "n2");
    CHECK(node.s.looks[1].name == "n3");
}

TEST_CASE("at most 32 members of a snapshot are dialed at a time") {
    Restarted node(40);
    node.s.run_for(10s);
    CHECK(node.s.looks.size() == 32);
}

TEST_CASE("a restarted node that gets no answer backs off, and warns of no other cluster") {
    Restarted node(1);
    const std::size_t looks = node.look_for(1min);
    CHECK(looks > 1);
    CHECK(looks < 20);
    std::vector<std::string> warnings = node.log.lines;
    std::erase_if(warnings, [](const std::string& line) { return !line.starts_with("[WARN]"); });
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].starts_with("[WARN] memberlist: Failed to re-join any previously known node"));
}

TEST_CASE("Serf dials a member that was lost hours ago in every interval") {
    Restarted node(1);
    node.s.alive("n9");
    node.look_for(1s);
    node.s.now += 3h;
    CHECK(node.look_for(5min) >= 10);
}

TEST_CASE("another cluster at a lost address is no reason for a warning while a node has peers") {
    Restarted node(1);
    node.s.alive("n9");
    node.look_for(1min, ClusterMatch::foreign);
    CHECK(node.has_logged("now belongs to a node of another cluster"));
    CHECK_FALSE(node.has_logged("[WARN]"));
}

TEST_CASE("a node without an upper layer misses a member only for heal_retention") {
    core::SwimConfig config = quiet();
    config.heal_interval = 5s;
    config.heal_retention = 1min;
    SwimScript s(config);
    s.alive("n2");
    s.dead("n2", 1, "n3");
    s.run_for(50s);
    CHECK(s.swim.state().lost.size() == 1);
    s.run_for(20s);
    CHECK(s.swim.state().lost.find("n2") == nullptr);
}

TEST_CASE("a lone node that joins one of its former members still misses the others") {
    SwimScript s;
    for (const char* name : {"n2", "n3"}) {
        s.alive(name);
        s.dead(name, 1, "n9");
    }
    s.alive("n2", 2);
    s.swim.reconnector().on_joined_alone();
    CHECK(s.swim.state().lost.find("n3") != nullptr);
}

}  // namespace
}  // namespace memberlist::test::extra_push_pulls_test
