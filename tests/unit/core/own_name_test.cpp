#include "base/own_name.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

// Leaves, and returns whether anybody was told.
bool announces_leave(SwimScript& s) {
    s.sent.clear();
    s.swim.leave(s.now, OpId{1}, s.effects);
    s.collect();
    s.run_for(10s);
    REQUIRE(s.finished.size() == 1);
    const bool is_gossiped = !s.sent_of(wire::MessageType::dead, [](const Sent& m) {
                                   return m.as<wire::Dead>().node == "self";
                               }).empty();
    CHECK(is_gossiped == !s.leave_streams.empty());
    return is_gossiped;
}

void ping(SwimScript& s, std::string_view node) {
    s.message(wire::Ping{.seq_no = 1, .node = node, .source = {}});
}

}  // namespace

TEST_CASE("a node whose name belongs to another one leaves without a word", "[core][leave]") {
    SwimScript s;
    s.alive("n2");
    s.alive("self", 1, "10.0.0.66:7946");
    CHECK_FALSE(announces_leave(s));
    CHECK_FALSE(s.finished[0].error);
    // It knows that it has left, whatever the others say about the other node.
    s.dead("self", 9, "n2");
    CHECK(s.member("self").state == NodeState::left);
    const auto left = s.events_of<NodeLeft>();
    REQUIRE_FALSE(left.empty());
    CHECK(left[0].node.name == "self");
    CHECK(left[0].graceful);
}

TEST_CASE("a member announces its leave although another node claims its name", "[core][leave]") {
    SwimScript s;
    s.alive("n2");
    ping(s, "self");
    s.alive("self", 1, "10.0.0.66:7946");
    CHECK(announces_leave(s));
}

TEST_CASE("a node that moved announces its leave once the members know its new address", "[core][leave]") {
    SwimScript s;
    s.alive("n2");
    s.alive("self", 1, "10.0.0.66:7946");  // where it was before
    s.now += 60s;
    ping(s, "self");
    CHECK(announces_leave(s));
}

TEST_CASE("a ping without a name proves no membership", "[core][leave]") {
    SwimScript s;
    s.alive("n2");
    s.alive("self", 1, "10.0.0.66:7946");
    ping(s, "");
    CHECK_FALSE(announces_leave(s));
}

TEST_CASE("a leaving node neither refutes its own alive message nor announces metadata", "[core][leave]") {
    SwimScript s;
    s.alive("n2");
    REQUIRE(announces_leave(s));
    const auto incarnation = s.member("self").incarnation;
    s.sent.clear();
    s.alive("self", 5, "10.0.0.1:7946");
    s.swim.update(s.now, OpId{2}, s.effects);
    s.collect();
    s.run_for(1s);
    CHECK(s.finished.back().error == Errc::shutting_down);
    CHECK(s.member("self").incarnation == incarnation);
    CHECK(s.sent_of(wire::MessageType::alive).empty());
}
