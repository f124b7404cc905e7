#include "agent/node/peer_observations.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

Node node_called(const std::string& name, NodeState state = NodeState::alive) {
    Node node;
    node.name = name;
    node.state = state;
    return node;
}

}  // namespace

TEST_CASE("the latest round-trip time of a member is kept until it has gone", "[tools]") {
    PeerObservations peers;
    peers.on_ping_complete(node_called("b"), 5ms, {});
    peers.on_ping_complete(node_called("b"), 3ms, {});
    CHECK(peers.round_trip("b") == Duration(3ms));
    CHECK_FALSE(peers.round_trip("c"));
    peers.on_event(NodeLeft{node_called("b", NodeState::dead)});
    CHECK_FALSE(peers.round_trip("b"));
    peers.on_ping_complete(node_called("b", NodeState::dead), 3ms, {});
    CHECK_FALSE(peers.round_trip("b"));
}

TEST_CASE("a member that has gone is remembered once, until it comes back", "[tools]") {
    PeerObservations peers;
    peers.on_event(NodeLeft{node_called("b", NodeState::dead)});
    peers.on_event(NodeLeft{node_called("b", NodeState::left), true});
    REQUIRE(peers.departures().size() == 1);
    CHECK(peers.departures().front().node.state == NodeState::left);
    peers.on_event(NodeJoined{node_called("b")});
    CHECK(peers.departures().empty());
}

TEST_CASE("a failed member that an operator removes has left", "[tools]") {
    PeerObservations peers;
    peers.on_event(NodeLeft{node_called("b", NodeState::dead)});
    peers.on_removed("c");
    CHECK(peers.departures().front().node.state == NodeState::dead);
    const auto before_removal = std::chrono::system_clock::now();
    peers.on_removed("b");
    CHECK(peers.departures().front().time >= before_removal);
    CHECK(peers.departures().front().node.state == NodeState::left);
}

TEST_CASE("Serf's members are remembered when they fail, too", "[tools]") {
    PeerObservations peers;
    serf::Member member;
    member.name = "b";
    peers.on_event(serf::MemberEvent{serf::MemberChange::failed, {member}});
    CHECK(peers.departures().size() == 1);
    peers.on_event(serf::MemberEvent{serf::MemberChange::reap, {member}});
    CHECK(peers.departures().empty());
}

TEST_CASE("at most 1,000 departures are remembered, the latest ones", "[tools]") {
    PeerObservations peers;
    for (int i = 0; i < 1010; ++i) peers.on_event(NodeLeft{node_called(std::to_string(i), NodeState::dead)});
    REQUIRE(peers.departures().size() == 1000);
    CHECK(peers.departures().front().node.name == "10");
}

}  // namespace memberlist::agent
