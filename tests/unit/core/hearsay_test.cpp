// What a node makes of a suspect in a push/pull, which does not say who accuses it.
#include <set>

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

// Ten other members, n1 to n10.
struct Cluster : SwimScript {
    explicit Cluster(const core::SwimConfig& config = {}) : SwimScript(config) {
        for (int i = 1; i <= 10; ++i) alive("n" + std::to_string(i));
    }

    void hear_that_n1_is_a_suspect(std::uint32_t incarnation = 1) {
        wire::PushPull remote;
        wire::PushNodeState& n1 = remote.nodes.emplace_back();
        n1.name = "n1";
        n1.incarnation = incarnation;
        n1.state = static_cast<std::int64_t>(NodeState::suspect);
        REQUIRE(merge_all(swim, now, at("10.0.0.10:7946"), remote, false, effects).has_value());
        collect();
    }

    // The accusers of n1 in our gossip of the next half second. A ping to n1 would not count.
    std::set<std::string> gossiped_accusers() {
        sent.clear();
        run_for(500ms);
        std::set<std::string> accusers;
        for (const Sent& message : sent_of(wire::MessageType::suspect)) {
            if (message.to != address_of("n1")) accusers.emplace(message.as<wire::Suspect>().from);
        }
        return accusers;
    }

    Duration suspicion_lasts() const {
        return member("n1").suspicion->deadline() - member("n1").state_changed;
    }
};

const Duration longest = core::suspicion_timeouts(4, 6, 11, 1s).max;

}  // namespace

TEST_CASE("a suspect heard of in a push/pull is suspected, but not accused in gossip") {
    Cluster s;
    s.hear_that_n1_is_a_suspect();
    REQUIRE(s.events_of<NodeSuspected>().size() == 1);
    CHECK(s.events_of<NodeSuspected>()[0].accuser.empty());
    CHECK(s.member("n1").state == NodeState::suspect);
    CHECK(s.suspicion_lasts() == longest);
    CHECK(s.gossiped_accusers().empty());
}

TEST_CASE("a suspect heard of in a push/pull is told directly, so that it can refute") {
    Cluster s;
    s.hear_that_n1_is_a_suspect();
    s.hear_that_n1_is_a_suspect();
    const auto warnings = s.sent_of(wire::MessageType::suspect);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].to == SwimScript::address_of("n1"));
    CHECK(warnings[0].as<wire::Suspect>().node == "n1");
    CHECK(warnings[0].as<wire::Suspect>().incarnation == 1);
}

TEST_CASE("a suspect in a push/pull is ignored if it has refuted, or could not") {
    Cluster s;
    s.alive("n1", 5);
    s.hear_that_n1_is_a_suspect(GENERATE(4U, 0xffff'ffffU));
    CHECK(s.member("n1").state == NodeState::alive);
    CHECK(s.member("n1").incarnation == 5);
    CHECK(s.sent.empty());
}

TEST_CASE("the accuser who follows a push/pull's word is passed on and confirms nothing") {
    Cluster s;
    s.hear_that_n1_is_a_suspect();
    s.suspect("n1", 1, "n2");
    CHECK(s.suspicion_lasts() == longest);
    CHECK(s.gossiped_accusers() == std::set<std::string>{"n2"});
    s.suspect("n1", 1, "n3");
    CHECK(s.suspicion_lasts() < longest);
}

TEST_CASE("a push/pull's word confirms no suspicion") {
    Cluster s;
    s.suspect("n1", 1, "n2");
    s.hear_that_n1_is_a_suspect();
    CHECK(s.suspicion_lasts() == longest);
    CHECK(s.gossiped_accusers() == std::set<std::string>{"n2"});
}

TEST_CASE("without the extension, a push/pull's word is an accusation of our own, as in Go") {
    core::SwimConfig config;
    config.ignores_hearsay = false;
    Cluster s(config);
    s.suspect("n1", 1, "n2");
    s.hear_that_n1_is_a_suspect();
    CHECK(s.suspicion_lasts() < longest);
    CHECK(s.gossiped_accusers() == std::set<std::string>{"self"});
}
