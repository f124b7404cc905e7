// How the Reconnector acts on its decisions. The test plays the push/pulls.
#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::reconnector_test {
namespace {

using core::ClusterMatch;

// A Serf node whose snapshot has the failed members n2 and n3, and that is looking at both, or at
// the first.
struct Restarted : UpperLayer {
    explicit Restarted(bool has_key, std::size_t looks = 2) {
        s.swim.reconnector().set_credentials([has_key] { return core::Credentials{.key = has_key}; });
        LayerConfig config{.layer = this,
                           .policy = serf_policy,
                           .reconnect_interval = 30s,
                           .previous = {},
                           .trusts_failed_addresses = true};
        for (const char* name : {"n2", "n3"})
            config.previous.push_back({name, SwimScript::address_of(name), true, true});
        s.swim.attach_layer(s.now, config);
        s.run_for(looks == 2 ? 200ms : 10ms);
        REQUIRE(s.looks.size() == looks);
    }
    void on_answered(std::string_view, const SocketAddress&) override {}
    bool has_given_up(std::string_view) override { return false; }
    bool is_remembered_in(BytesView) override { return false; }
    std::optional<bool> has_state_to_hand_over() override { return false; }

    SwimScript s;
};

TEST_CASE("one unasked join runs at a time, and after one in doubt, the rest of the snapshot is forgotten") {
    Restarted node(false);
    SwimScript& s = node.s;
    const ClusterMatch verdict = GENERATE(ClusterMatch::ours, ClusterMatch::ambiguous);
    s.end_look(s.looks[0], verdict);
    s.end_look(s.looks[1], verdict);
    REQUIRE(s.syncs.size() == 1);
    s.alive("n2");
    s.end_look(s.syncs[0], ClusterMatch::ours);
    CHECK((s.swim.state().lost.find("n3") != nullptr) == (verdict == ClusterMatch::ours));
}

TEST_CASE("no previous member is dialed while the answer of another is arriving") {
    Restarted node(false, 1);
    SwimScript& s = node.s;
    core::Reconnector& reconnector = s.swim.reconnector();
    for (int part = 0; part < 5; ++part) {
        reconnector.on_answer_arriving(s.now, s.looks[0]);
        reconnector.on_tick(s.now, s.effects);
        s.run_for(1s);
    }
    CHECK(s.looks.size() == 1);
    SECTION("until the answer stalls") { s.run_for(2s); }
    SECTION("until the answer is complete") {
        s.end_look(s.looks[0], ClusterMatch::foreign);
        s.run_for(10ms);
    }
    REQUIRE(s.looks.size() >= 2);
    CHECK(s.looks[1].name == "n3");
}

TEST_CASE("Serf's key vouches for strangers at a seed only if the member there has failed") {
    Restarted node(true);
    node.s.alive("n4");
    core::Reconnector& reconnector = node.s.swim.reconnector();
    for (const std::string_view name : {"n2", "n9"}) {
        const SocketAddress seed = SwimScript::address_of(name);
        reconnector.seeds().add(seed);
        CHECK(reconnector.on_seed_checked(node.s.now, seed, {ClusterMatch::foreign}).has_value() ==
              (name == "n2"));
    }
}

TEST_CASE("a node that has joined strangers by itself still misses its members if it trusts its key") {
    const bool has_key = GENERATE(false, true);
    Restarted node(has_key);
    node.s.alive("n4");
    node.s.dead("n4", 1, "n5");
    node.s.alive("n9");
    node.s.swim.reconnector().on_joined_alone();
    CHECK((node.s.swim.state().lost.find("n4") != nullptr) == has_key);
}

}  // namespace
}  // namespace memberlist::test::reconnector_test
