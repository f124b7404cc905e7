// Who gets the transmissions of a message.
#include <array>

#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::gossip_ring {

struct Gossiper : SwimScript {
    static core::SwimConfig without_probes() {
        core::SwimConfig config;
        config.probe_interval = 1h;
        return config;
    }
    explicit Gossiper(int peers) : SwimScript(without_probes()) {
        for (int i = 2; i < 2 + peers; ++i) alive("n" + std::to_string(i));
        run_for(1min);
        sent.clear();
    }
    std::string successor() const {
        const core::MemberTable& members = swim.state().members;
        return std::string(members[core::Successor(members, "self").find().value()].name());
    }
    std::size_t alives_to(std::string_view name) const {
        return sent_of(wire::MessageType::alive, [&](const Sent& one) { return one.to == address_of(name); })
            .size();
    }
};

TEST_CASE("in a stream of news, the successor gets one of the transmissions of each message") {
    Gossiper s(90);
    for (int i = 2; i < 52; ++i) {
        s.alive("n" + std::to_string(i), 2);
        s.run_for(200ms);
    }
    s.run_for(2s);
    CHECK(s.sent.size() == 400);  // eight each, as in Go
    CHECK(s.alives_to(s.successor()) >= 50);
    CHECK(s.alives_to(s.successor()) < 65);  // it is also picked by chance
}

TEST_CASE("acks leave a transmission for the successor") {
    Gossiper s(8);
    s.alive("n2", 2);
    for (int i = 0; i < 10; ++i) s.message(wire::Ping{.seq_no = 7, .node = {}, .source = {}});
    s.run_for(1s);
    CHECK(s.alives_to("n99") == 3);
    CHECK(s.alives_to(s.successor()) == 1);
}

TEST_CASE("the ring closes behind a member that is suspected") {
    Gossiper s(90);
    const std::string first = s.successor();
    s.suspect(first, 1, "n2");
    s.run_for(200ms);
    REQUIRE(s.successor() != first);
    CHECK(s.sent.at(0).to == SwimScript::address_of(s.successor()));
}

TEST_CASE("the address of a dead member hears of its death, but of no member until a peer vouches for it") {
    Gossiper s(2);
    s.dead("n2", 1, "n3");
    s.alive("n3", 2);
    s.run_for(1s);
    CHECK(s.sent_of(wire::MessageType::dead, [](const Sent& one) {
               return one.to == at("10.0.0.2:7946");
           }).size() == 2);
    CHECK(s.alives_to("n2") == 0);
    s.alive("n2", 1);
    s.alive("n3", 3);
    s.run_for(1s);
    CHECK(s.alives_to("n2") == 2);
}

TEST_CASE("a joiner hands on the user messages that its ping has taken from the seed") {
    Gossiper s(2);
    s.run_for(59min);
    s.answer_next_ping();
    const SocketAddress seed = s.sent_of(wire::MessageType::ping).at(0).to;
    REQUIRE(s.swim.ping_seed(s.now, seed, s.effects));
    s.collect();
    const std::array<wire::PacketMessage, 2> answer{
        wire::Ack{.seq_no = s.sent.back().as<wire::Ping>().seq_no, .payload = {}},
        wire::UserData{as_bytes("deploy")}};
    s.packet(answer);
    s.sent.clear();
    CHECK_FALSE(s.swim.end_packet(s.effects).value().lists_us);
    s.collect();
    REQUIRE(s.sent.size() == 1);
    CHECK(s.sent[0].to != seed);
    CHECK(as_text(s.sent[0].as<wire::UserData>().payload) == "deploy");
}

}  // namespace memberlist::test::gossip_ring
