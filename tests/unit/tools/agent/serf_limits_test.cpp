// What the agent's commands and followers get when a limit of Serf is near.
#include <algorithm>

#include "agent/commands/answer_text.hpp"
#include "agent/commands/key_rotation.hpp"
#include "agent/commands/reachability.hpp"
#include "agent/commands/streams.hpp"
#include "command_answer.hpp"
#include "memberlist/encoding.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

// The members a and b. The second has 40 keys, the first only the one that encrypts.
struct PairWithKeys {
    PairWithKeys() {
        for (std::uint8_t i = 1; i < 40; ++i) REQUIRE(theirs->add(Bytes(32, i)));
        REQUIRE(a.join({"b"}));
        network.run_for(std::chrono::seconds(5));
    }
    serf::Serf start(const std::string& name, std::shared_ptr<Keyring> keyring) {
        serf::Config config = serf::Config::lan();
        config.node.name = name;
        config.node.log = nullptr;
        config.node.keyring = std::move(keyring);
        config.save_keys = [](const auto&) { return Result<void>(); };
        return serf::create_in(network, std::move(config)).value();
    }
    // Asks a.
    Result<Json> call(const std::string& command, const Json& arguments = Json::object()) const {
        CommandContext node{a.memberlist(), ours, a};
        node.saves_keys = [] { return true; };
        return parsed_answer(command, node, arguments);
    }

    testing::Network network;
    std::shared_ptr<Keyring> ours = Keyring::create(Bytes(32, 0)).value();
    std::shared_ptr<Keyring> theirs = Keyring::create(Bytes(32, 0)).value();
    serf::Serf a = start("a", ours);
    serf::Serf b = start("b", theirs);
};

}  // namespace

TEST_CASE("the command `keys` says which members have more keys than they list", "[tools]") {
    const PairWithKeys pair;
    const Json answer = pair.call("keys").value();
    CHECK(answer.at("keys").size() == 17);
    CHECK(answer.at("truncated") == true);
    CHECK_THAT(answer_lines(answer).back(),
               Catch::StartsWith("messages.b: ") &&
                   Catch::Contains("17 of 40 keys; raise its --query-response-size"));
}

TEST_CASE("a rotation also removes the keys that did not fit into the first list", "[tools]") {
    const PairWithKeys pair;
    const Bytes key(32, 99);
    KeyRotation rotation(
        to_base64(key),
        [&pair](const auto& command, const auto& arguments) { return pair.call(command, arguments); },
        [](const std::string&) {});
    CHECK(rotation.advance().value());
    CHECK(pair.theirs->keys() == std::vector<Bytes>{key});
    CHECK_FALSE(pair.call("keys")->contains("truncated"));
}

TEST_CASE("the commands name the option for a size, and the mistake in a filter", "[tools]") {
    const PairWithKeys pair;
    const Json big{{"name", "big"}, {"payload", std::string(1'100, 'x')}};
    CHECK(
        pair.call("event", big).error().detail ==
        "user event exceeds configured limit of 512 bytes before encoding; raise it with --user-event-size");
    CHECK(pair.call("query", big).error().detail ==
          "query exceeds limit of 1024 bytes; raise it with --query-size");
    CHECK_THAT(pair.call("query", {{"name", "load"}, {"tag", {"role=("}}}).error().detail,
               Catch::Contains("missing )"));
    CHECK_THAT(pair.call("members", {{"matching", "("}}).error().detail, Catch::Contains("missing )"));
}

TEST_CASE("the command `members` takes a filter with hundreds of names, or with Unicode classes", "[tools]") {
    const PairWithKeys pair;
    std::string names = "(b";
    for (int i = 0; i < 500; ++i) names += "|web-server-" + std::to_string(i);
    CHECK(pair.call("members", {{"matching", names + ')'}}).value().at("members").size() == 1);
    CHECK(pair.call("members", {{"matching", "\\pL{1,16}"}}).value().at("members").size() == 2);
}

TEST_CASE("answers and tags are printed whole", "[tools]") {
    const std::string text(500, 'x');
    for (const char* const column : {"answer", "tags"})
        CHECK(answer_lines({{"rows", Json::array({{{column, text}}})}}).back() == text);
    CHECK(answer_lines({{"tags", {{"role", text}}}}).back() == "tags.role: " + text);
}

TEST_CASE("followers get Serf's payloads whole, and others as far as --payload-bytes says", "[tools]") {
    EventFeed feed(1'000, 300);
    const NextMessages next = messages_for(feed.follow(std::nullopt));
    const std::string payload(9'000, 'x');
    feed.on_event(serf::Query{.name = "big", .payload = to_bytes(payload), .source = "a"}, 1);
    CHECK_THAT(next(), Catch::Contains('"' + payload + '"'));
    feed.on_event(serf::UserEvent{.name = "big", .payload = to_bytes(payload)}, 1);
    CHECK_THAT(next(), Catch::Contains('"' + payload + '"'));
    feed.on_message({.sender = {}, .topic = "big", .payload = to_bytes(payload)});
    CHECK_THAT(next(), Catch::Contains('"' + payload.substr(0, 300) + "…"));
}

TEST_CASE("a follower hears of dropped messages even if no event follows them", "[tools]") {
    EventFeed feed(0);
    const NextMessages next = messages_for(feed.follow(std::nullopt));
    for (int i = 0; i < 3; ++i) feed.on_event(UserMessage{}, 1);
    CHECK_THAT(next(), Catch::Contains(R"("event":"dropped","count":3,"limit":"0 messages per second")"));
}

TEST_CASE("the table of `reachability` explains pairs that were not checked", "[tools]") {
    const Json records = Json::parse(
        R"([{"from": "a", "to": "b", "udp": null, "tcp": null, "heard": false, "asked": false}])");
    CHECK_THAT(reachability_text(records).notes.back(), Catch::Contains("the limit of 30 seconds"));
}

}  // namespace memberlist::agent
