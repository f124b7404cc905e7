// What commands answer, and how the command line prints it.
#include <set>

#include "agent/commands/command_table.hpp"
#include "agent/commands/key_rotation.hpp"
#include "agent/node/peer_observations.hpp"
#include "command_answer.hpp"
#include "memberlist/encoding.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using PrintedLines = std::vector<std::string>;

PrintedLines printed_by(std::string_view command, const char* answer) {
    return find_command(command)->print(Json::parse(answer));
}

// A node without Serf whose peer "crashed" has failed, and whose peer "polite" has left.
struct BereftNode {
    BereftNode() {
        lose("crashed", NodeState::dead);
        lose("polite", NodeState::left);
    }
    static Memberlist start(testing::Network& network) {
        Config config = Config::lan();
        config.name = "a";
        config.log = nullptr;
        return network.create(config).value();
    }
    void lose(const std::string& name, NodeState state) {
        Node gone;
        gone.name = name;
        gone.state = state;
        peers.on_event(NodeLeft{gone});
    }
    Result<Json> call(const std::string& command, const Json& arguments) {
        return parsed_answer(command, node, arguments);
    }
    std::string last_line(const Json& arguments) {
        const auto ask = [this](const std::string& command, const Json& given) {
            return call(command, given);
        };
        return find_command("members")->postscript(ask, arguments);
    }

    testing::Network network;
    PeerObservations peers;
    EventFeed feed;
    CommandContext node{.list = start(network), .keyring = nullptr, .events = &feed, .peers = &peers};
};

}  // namespace

TEST_CASE("every command has a topic and one way to run, and no two share a route", "[tools]") {
    std::set<std::pair<bool, std::string>> routes;
    for (const Command& command : commands()) {
        INFO(command.name);
        CHECK_FALSE(command.topic.empty());
        const int ways = (command.run != nullptr) + (command.write != nullptr) + (command.follow != nullptr) +
                         (command.run_in_client != nullptr) + (command.parser != Command::Parser::arguments);
        CHECK(ways == 1);
        for (const std::string& path : command.paths()) CHECK(routes.emplace(command.changes, path).second);
    }
}

TEST_CASE("commands that name a member that has gone say how and when", "[tools]") {
    BereftNode agent;
    const auto failed = Catch::Matches("the member 'crashed' failed at [-0-9]{10}T[:.0-9]{12}Z");
    CHECK_THAT(agent.call("members", {{"name", "crashed"}}).error().message(), failed);
    CHECK_THAT(agent.call("compare", {{"name", "crashed"}}).error().message(), failed);
    CHECK_THAT(agent.call("send", {{"node", "crashed"}, {"topic", "t"}, {"text", "x"}}).error().message(),
               failed);
    CHECK_THAT(agent.call("members", {{"name", "polite"}}).error().message(), Catch::Contains("' left at "));
    CHECK(agent.call("members", {{"name", "crashed"}}).error().code == Errc::unknown_node);
    CHECK(agent.call("members", {{"name", "c"}}).error().message() == "no member is called 'c'");
}

TEST_CASE("without Serf, members that have gone are listed only if their state is asked for", "[tools]") {
    BereftNode agent;
    const Json all = agent.call("members", Json::object()).value();
    CHECK(all.size() == 1);
    CHECK(all.at("members").size() == 1);
    for (const auto& [state, name] : {std::pair{"failed", "crashed"}, std::pair{"left", "polite"}}) {
        const Json members = agent.call("members", {{"state", state}}).value().at("members");
        REQUIRE(members.size() == 1);
        CHECK(members.front().at("name") == name);
        CHECK(members.front().at("state") == state);
        CHECK(members.front().at("changed").is_string());
    }
}

TEST_CASE("the table of members gets a note if some that the filters select have failed", "[tools]") {
    BereftNode agent;
    CHECK_THAT(agent.last_line(Json::object()), Catch::StartsWith("1 member has failed: crashed, at "));
    CHECK(agent.last_line({{"glob", "a*"}}).empty());
    CHECK(agent.last_line({{"name", "a"}}).empty());
    CHECK(agent.last_line({{"state", "failed"}}).empty());
    agent.lose("burnt", NodeState::dead);
    CHECK(agent.last_line(Json::object()) == "2 members have failed; 'members --state failed' lists them");
}

TEST_CASE("a table has no JSON in its cells", "[tools]") {
    CHECK(printed_by("details", R"({"members": [{"time": null, "tags": {"a": "", "b": "x y"}, "at": [1, 2]},
                                                {"time": 1.5, "tags": {}, "at": []}]})") ==
          PrintedLines{R"(TIME  TAGS          AT)",   //
                       R"(-     a="",b="x y"  1,2)",  //
                       R"(1.5   -             -)"});
    CHECK(printed_by("tags", R"({"tags": {"a\u001b": "x y"}})") == PrintedLines{R"(tags.a\x1b: x y)"});
}

TEST_CASE("an answer that is empty is put into words, as a note", "[tools]") {
    const auto notes = [](std::string_view command, const char* answer) {
        CHECK(printed_by(command, answer).empty());
        return find_command(command)->notes(Json::parse(answer));
    };
    CHECK(notes("members", R"({"members": []})") == PrintedLines{"no member matches"});
    CHECK(notes("tags", R"({"tags": {}})") == PrintedLines{"this node has no tags"});
    CHECK(notes("keys", R"({"keys": []})") == PrintedLines{"this node does not encrypt"});
    CHECK(notes("query", R"({"acks": [], "answers": []})") == PrintedLines{"no member has answered"});
}

TEST_CASE("a comparison says which side lists a member", "[tools]") {
    CHECK(printed_by("compare", R"({"members": 2, "missing": [], "unknown_here": []})") ==
          PrintedLines{"no differences"});
    CHECK(printed_by("compare", R"({"members": 2, "missing": ["b"], "unknown_here": ["c"]})") ==
          PrintedLines{"only this agent lists:", "  b", "only the other member lists:", "  c"});
}

TEST_CASE("the list of keys marks the primary one", "[tools]") {
    CHECK(printed_by("keys", R"({"keys": ["0a", "0b"], "of": "this node only"})") ==
          PrintedLines{"keys of this node:", "  0a  primary", "  0b"});
    const PrintedLines lines = printed_by("keys", R"({"members": 3, "answers": 3, "keys": [
        {"key": "0a", "members": 3, "primary": 3}, {"key": "0b", "members": 1}]})");
    CHECK(lines == PrintedLines{"members: 3", "answers: 3", "keys:", "KEY  MEMBERS  PRIMARY",
                                "0a   3        yes", "0b   1        -"});
    CHECK(
        printed_by("keys", R"({"members": 3, "answers": 3, "keys": [{"key": "0a", "primary": 2}]})").back() ==
        "0a   2/3");
}

TEST_CASE("a rotation that is refused prints nothing, and asks no other member", "[tools]") {
    for (const bool is_in_consul : {false, true}) {
        testing::Network network;
        serf::Config config = serf::Config::lan();
        config.node.name = "a";
        config.node.log = nullptr;
        if (is_in_consul) config.node.keyring = Keyring::create(Bytes(16, 1)).value();
        const serf::Serf serf = serf::create_in(network, config).value();
        CommandContext node{.list = serf.memberlist(),
                            .keyring = config.node.keyring,
                            .serf = serf,
                            .is_in_consul = is_in_consul};
        const auto queries = serf.stats().query_time;
        PrintedLines lines;
        KeyRotation rotation(
            to_base64(Bytes(16, 2)),
            [&](const std::string& command, const Json& given) {
                return parsed_answer(command, node, given);
            },
            [&](const std::string& line) { lines.push_back(line); });
        CHECK_THAT(rotation.advance().error().message(),
                   Catch::Contains(is_in_consul ? "consul keyring" : "does not encrypt"));
        CHECK(lines.empty());
        CHECK(serf.stats().query_time == queries);
    }
}

TEST_CASE("a follower can ask for whole payloads, and the others still get them cut", "[tools]") {
    BereftNode agent;
    const auto follow = [&](const Json& arguments) {
        return find_command("events")->follow(agent.node, arguments);
    };
    const NextMessages whole = follow({{"payloads", "whole"}}).value();
    const NextMessages cut = follow(Json::object()).value();
    const std::string payload(9'000, 'x');
    agent.feed.on_message({.sender = {}, .topic = "big", .payload = to_bytes(payload)});
    const std::string long_text = whole();
    const std::string short_text = cut();
    CHECK_THAT(long_text, Catch::Contains('"' + payload + '"') && !Catch::Contains("base64") &&
                              Catch::EndsWith("}\n\n"));
    CHECK_THAT(short_text, Catch::Contains("… 9000 bytes"));
    const std::string id = short_text.substr(0, short_text.find("data: "));
    CHECK_THAT(long_text, Catch::StartsWith(id));

    agent.feed.on_message({.sender = {}, .topic = "binary", .payload = {0xff, 0}});
    CHECK_THAT(whole(), Catch::EndsWith(",\"payload_base64\":\"/wA=\"}\n\n"));
    CHECK_THAT(cut(), !Catch::Contains("base64"));
    CHECK(follow({{"payloads", "all"}}).error().message() ==
          "argument 'payloads': 'all' must be whole or cut");
}

TEST_CASE("an answer that is no JSON object, or is deeply nested, is refused", "[tools]") {
    CHECK(parse_answer(R"({"a": "\"[[[[[[[[[[[[", "b": [{"c": {}}]})"));
    CHECK_FALSE(parse_answer("<html>"));
    CHECK_FALSE(parse_answer("[]"));
    CHECK_FALSE(
        parse_answer(R"({"a": )" + std::string(100'000, '[') + std::string(100'000, ']') + R"(, "b": 1})"));
}

}  // namespace memberlist::agent
