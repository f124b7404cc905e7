// Uses each call of the table "From Go's calls to ours" in docs/guide/serf.md, as a ported program
// would: through the public headers only.
#include <serf/serf.hpp>
#include <serf/testing.hpp>

#include <string>
#include <variant>
#include <vector>

#include "support/catch.hpp"

namespace ported_serf {
namespace {

namespace serf = memberlist::serf;
using memberlist::as_bytes;
using memberlist::as_text;
using namespace std::chrono_literals;

constexpr const char* first_key = "AAECAwQFBgcICQoLDA0ODw==";

serf::Config config_of(const std::string& name) {
    serf::Config config = serf::Config::lan();
    config.node = memberlist::Config::production(config.node);
    config.node.name = name;
    config.node.log = nullptr;
    config.node.secret_key = memberlist::parse_key(first_key).value();
    config.tags = {{"role", name + "'s role"}};
    return config;
}

// Takes the queued events. On a testing::Network, next() does not wait.
std::vector<serf::Event> read(serf::EventChannel& events) {
    std::vector<serf::Event> all;
    while (const auto record = events.next()) all.push_back(record->event);
    return all;
}

// Returns the payloads of the queued user events.
std::vector<std::string> payloads(serf::EventChannel& events) {
    std::vector<std::string> all;
    for (const serf::Event& event : read(events)) {
        if (const auto* user = std::get_if<serf::UserEvent>(&event)) all.emplace_back(as_text(user->payload));
    }
    return all;
}

// Answers a query with the name of the member that asks.
void answer(serf::Serf& node, const serf::Event& event) {
    const auto* query = std::get_if<serf::Query>(&event);
    if (query != nullptr && node.memberlist().now() < query->deadline)
        CHECK(node.respond(*query, as_bytes(query->source)));
}

// Alice has a channel. Bob has joined her, and answers queries.
struct Pair {
    Pair() {
        bob.wait_until_ready(1min).value();
        network.run_for(10s);
    }

    serf::Serf start(serf::Config config, const serf::EventChannel& channel) {
        config.events = channel;
        return serf::create_in(network, config).value();
    }
    serf::Serf start_bob() {
        serf::Config config = config_of("bob");
        config.node.seeds = {"alice"};
        config.on_event = answer;
        return serf::create_in(network, config).value();
    }
    // Returns the changes of members that Alice has reported since the last call.
    std::vector<serf::MemberChange> changes() {
        network.run_for(1min);
        std::vector<serf::MemberChange> all;
        for (const serf::Event& event : read(events)) {
            if (const auto* members = std::get_if<serf::MemberEvent>(&event)) all.push_back(members->change);
        }
        return all;
    }

    memberlist::testing::Network network;
    serf::EventChannel events;
    serf::Serf alice = start(config_of("alice"), events);
    serf::Serf bob = start_bob();
};

}  // namespace

TEST_CASE("a Serf node starts from Go's default configuration, and its channel ends with it", "[loopback]") {
    serf::EventChannel events;
    serf::Config config = serf::Config::lan();
    CHECK(config.protocol == 5);
    config.node = memberlist::Config::production(config.node);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    config.events = events;
    serf::Serf node = serf::Serf::create(config).value();
    CHECK(node.memberlist().keyring() == nullptr);

    node.shutdown();
    read(events);
    CHECK(events.next().error().code == memberlist::Errc::shutting_down);
}

TEST_CASE_METHOD(Pair, "a Serf node lists its members, their distances and its own figures") {
    const serf::SharedMembers members = alice.shared_members();
    const serf::Member& member = *members.begin();
    CHECK(member.name == "alice");
    CHECK(member.address.ip == alice.local_member().address.ip);
    CHECK(member.address.port == 7946);
    CHECK(member.tags.size() == 1);
    CHECK(member.status == serf::MemberStatus::alive);
    CHECK(member.tag("role").value_or("") == "alice's role");

    CHECK(alice.coordinate("alice"));
    CHECK(alice.coordinate("bob"));
    CHECK(alice.rtt("alice", "bob"));
    CHECK(alice.stats().members == 2);
    CHECK(alice.memberlist().stats().health_score == 0);
}

TEST_CASE_METHOD(Pair, "a member's join, new tags and leave are events") {
    CHECK(changes() == std::vector{serf::MemberChange::join, serf::MemberChange::join});
    REQUIRE(bob.set_tags({{"role", "db"}}));
    CHECK(changes() == std::vector{serf::MemberChange::update});
    REQUIRE(bob.leave());
    CHECK(changes() == std::vector{serf::MemberChange::leave});
}

TEST_CASE_METHOD(Pair, "a node's own status passes through leaving, and is left before the leave ends") {
    bool has_ended = false;
    bob.start_leave([&](std::error_code /*error*/) { has_ended = true; });
    CHECK(network.run_until([&] { return bob.local_member().status == serf::MemberStatus::leaving; }, 1min));
    CHECK(network.run_until([&] { return bob.local_member().status == serf::MemberStatus::left; }, 1min));
    CHECK_FALSE(has_ended);
    CHECK(network.run_until([&] { return has_ended; }, 1min));
}

TEST_CASE_METHOD(Pair, "a failed member can be declared to have left, and be pruned") {
    changes();
    bob.shutdown();
    CHECK(changes() == std::vector{serf::MemberChange::failed});
    REQUIRE(alice.remove_failed_node("bob"));
    CHECK(changes() == std::vector{serf::MemberChange::leave});
    REQUIRE(alice.remove_failed_node("bob", true));
    CHECK(changes() == std::vector{serf::MemberChange::reap});
}

TEST_CASE_METHOD(Pair, "a joining node gets old user events only if it asks for a replay") {
    REQUIRE(bob.user_event("deploy", as_bytes("v1"), /*coalesce=*/false));
    network.run_for(1min);
    CHECK(payloads(events) == std::vector<std::string>{"v1"});

    const bool replay = GENERATE(false, true);
    serf::EventChannel carols;
    serf::Serf carol = start(config_of("carol"), carols);
    REQUIRE(carol.join({"alice"}, memberlist::no_timeout, replay ? serf::Replay::all : serf::Replay::none));

    serf::EventChannel daves;
    serf::Config config = config_of("dave");
    config.node.seeds = {"alice"};
    config.replays_events = replay;
    const serf::Serf dave = start(config, daves);

    network.run_for(1min);
    CHECK(payloads(carols).size() == (replay ? 1 : 0));
    CHECK(payloads(daves).size() == (replay ? 1 : 0));
}

TEST_CASE_METHOD(Pair, "a query selects its members, and ends when enough have answered") {
    const serf::QueryReplies all = alice.query("who", {}, serf::QueryOptions{}).value();
    CHECK(as_text(all.answers.at("bob")) == "alice");
    CHECK(all.acks.empty());

    CHECK(alice.query("who", {}, {.nodes = {"alice"}}).value().answers.empty());
    const serf::QueryOptions by_role{.tags = {{"role", "^bob"}}, .wants_acks = true};
    CHECK(alice.query("who", {}, by_role).value().acks == std::vector<std::string>{"bob"});

    const memberlist::TimePoint began = network.now();
    CHECK(alice.query("who", {}, {.relay_factor = 1, .timeout = 1min, .enough = 1}));
    CHECK(network.now() - began < 1min);
}

TEST_CASE_METHOD(Pair, "a canceled query ends before its timeout") {
    bool has_ended = false;
    const auto on_reply = [&](const serf::QueryReply& reply) {
        if (reply.kind == serf::QueryReply::Kind::end) has_ended = true;
    };
    alice.cancel_query(alice.start_query("who", {}, {.timeout = 1h}, on_reply).value().id);
    CHECK(network.run_until([&] { return has_ended; }, 1s));
}

TEST_CASE_METHOD(Pair, "one member rotates the key of all") {
    const memberlist::Bytes new_key(16, 7);
    CHECK(alice.install_key(new_key).value().is_complete());
    CHECK(alice.use_key(new_key).value().is_complete());
    CHECK(alice.remove_key(memberlist::parse_key(first_key).value()).value().is_complete());
    CHECK(alice.list_keys().value().is_complete());
    REQUIRE(bob.memberlist().keyring() != nullptr);
    CHECK(bob.memberlist().keyring()->keys() == std::vector<memberlist::Bytes>{new_key});
}

}  // namespace ported_serf
