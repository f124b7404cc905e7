// What the status page asks for, from real nodes on loopback.
#include "agent/commands/command_table.hpp"
#include "agent/node/peer_list.hpp"
#include "agent/node/peer_observations.hpp"
#include "command_answer.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

Config config_of(const std::string& name) {
    Config config = Config::local();
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.probe_interval = config.tcp_timeout = memberlist::test::patience;
    config.label = "blue";
    config.keyring = Keyring::create(Bytes(32, 'k')).value();
    config.log = nullptr;
    return config;
}

struct AskedNode {
    Result<Json> run(std::string_view command, const Json& arguments = Json::object()) {
        CommandContext node{.list = list, .keyring = nullptr, .peers = &peers, .peer_list = &peer_list};
        return parsed_answer(command, node, arguments);
    }

    PeerObservations peers;
    PeerList peer_list{config_of("a"), memberlist::test::patience};
    Memberlist list = Memberlist::create(config_of("a")).value();
};

}  // namespace

TEST_CASE("details has the members and those that failed", "[tools][loopback]") {
    AskedNode asked;
    Node gone;
    gone.name = "gone";
    gone.state = NodeState::dead;
    asked.peers.on_event(NodeLeft{gone});
    const Json details = asked.run("details").value();
    CHECK(details.at("node") == "a");
    const Json& members = details.at("members");
    REQUIRE(members.size() == 2);
    CHECK(members[0].at("name") == "a");
    CHECK(members[0].at("state") == "alive");
    CHECK(members[0].at("round_trip_ms").is_null());
    CHECK(members[1].at("name") == "gone");
    CHECK(members[1].at("state") == "failed");
}

TEST_CASE("details lists a member once, even before the event of its return", "[tools][loopback]") {
    AskedNode asked;
    Node gone = asked.list.local_node();
    gone.state = NodeState::dead;
    asked.peers.on_event(NodeLeft{gone});
    const Json members = asked.run("details").value().at("members");
    REQUIRE(members.size() == 1);
    CHECK(members[0].at("state") == "alive");
}

TEST_CASE("compare shows that two members list the same", "[tools][loopback]") {
    AskedNode asked;
    const auto other = Memberlist::create(config_of("b"));
    REQUIRE(asked.list.join({other->bound_address().to_string()}));
    const Json same = asked.run("compare", {{"name", "b"}}).value();
    CHECK(same == Json{{"members", 2}, {"missing", Json::array()}, {"unknown_here", Json::array()}});
    CHECK(asked.run("compare", {{"name", "c"}}).error().code == Errc::unknown_node);
}

TEST_CASE("a node outside of the cluster can be asked for its list, too", "[tools][loopback]") {
    const auto other = Memberlist::create(config_of("b"));
    PeerList peer_list(config_of("a"), memberlist::test::patience);
    CHECK(peer_list.ask(other->bound_address()).value() == std::set<std::string>{"b"});
    Config stranger = config_of("a");
    stranger.label = "green";
    CHECK(PeerList(stranger).ask(other->bound_address()).error().code == Errc::timed_out);
}

}  // namespace memberlist::agent
