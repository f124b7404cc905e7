// What a node does so that neither it nor its peers miss a refutation.
#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

// Makes the next probe need a second ping.
void lose_a_ping(SwimScript& s) {
    for (int i = 0; i < 400 && s.sent_of(wire::MessageType::ping).size() < 2; ++i) s.run_for(10ms);
    const Sent ping = s.sent_of(wire::MessageType::ping).at(1);
    s.message(wire::Ack{.seq_no = ping.as<wire::Ping>().seq_no, .payload = {}}, "10.0.0.2:7946");
}

std::size_t transmissions_of(SwimScript& s, std::string_view name, std::uint32_t incarnation) {
    s.sent.clear();
    s.run_for(5s);
    const auto is_it = [&](const Sent& sent) {
        return sent.as<wire::Alive>().node == name && sent.as<wire::Alive>().incarnation == incarnation;
    };
    return s.sent_of(wire::MessageType::alive, is_it).size();
}

}  // namespace

TEST_CASE("a node looks once at a suspect whose refutation is overdue") {
    SwimScript s;
    s.alive("n2");
    s.suspect("n2", 1, "n3");
    s.run_for(1s);
    CHECK(s.suspect_looks.empty());
    SECTION("no refutation arrives") {
        s.run_for(1min);
        REQUIRE(s.suspect_looks.size() == 1);
        CHECK(s.suspect_looks[0].name == "n2");
        CHECK(s.suspect_looks[0].to == SwimScript::address_of("n2"));
    }
    SECTION("the refutation arrives in time") {
        s.alive("n2", 2);
        s.run_for(500ms);
        CHECK(s.suspect_looks.empty());
    }
}

TEST_CASE("a node that makes no push/pulls or no stream pings does not look at suspects") {
    core::SwimConfig config;
    config.disable_tcp_pings = GENERATE(false, true);
    if (!config.disable_tcp_pings) config.push_pull_interval = 0s;
    SwimScript s(config);
    s.alive("n2");
    s.suspect("n2", 1, "n3");
    s.run_for(1min);
    CHECK(s.suspect_looks.empty());
}

TEST_CASE("a node looks at two suspects per probe interval at most") {
    SwimScript s;
    for (const char* name : {"n2", "n3", "n4", "n5"}) s.alive(name);
    for (const char* name : {"n2", "n3", "n4", "n5"}) s.suspect(name, 1, "n9");
    s.run_for(2s);
    CHECK(s.suspect_looks.size() == 2);
}

TEST_CASE("a refutation is gossiped twice as often while pings get lost") {
    const bool is_lossy = GENERATE(false, true);
    SwimScript s;
    s.alive("n2");
    if (is_lossy) lose_a_ping(s);
    SECTION("that of another member") {
        s.suspect("n2", 1, "n3");
        s.alive("n2", 2);
        CHECK(transmissions_of(s, "n2", 2) == (is_lossy ? 8 : 4));
    }
    SECTION("our own") {
        s.suspect("self", 1, "n3");
        CHECK(transmissions_of(s, "self", 2) == (is_lossy ? 8 : 4));
    }
    SECTION("other news is not") {
        s.alive("n2", 2);
        CHECK(transmissions_of(s, "n2", 2) == 4);
    }
    SECTION("nor is a refutation that would take the room of other news") {
        for (const char* name : {"n3", "n4", "n5"}) s.alive(name, 1, {}, std::string(500, 'm'));
        s.suspect("self", 1, "n9");
        CHECK(transmissions_of(s, "self", 2) == 4);
    }
}
