// Rotating the keys of a Serf cluster while members are missing.
#include "agent/commands/key_rotation.hpp"

#include <algorithm>
#include <functional>
#include <map>

#include "agent/commands/key_commands.hpp"
#include "command_answer.hpp"
#include "memberlist/encoding.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

const Bytes old_key(16, 1);
const Bytes new_key(32, 2);

struct Cluster {
    // The last `forgetful` members do not save their keys.
    explicit Cluster(std::size_t count, std::size_t forgetful = 0) : saves_keys(forgetful < count) {
        for (std::size_t i = 0; i < count; ++i) {
            serf::Config config = serf::Config::lan();
            config.node.name = "n" + std::to_string(i);
            config.node.log = nullptr;
            keyrings.push_back(Keyring::create(old_key).value());
            config.node.keyring = keyrings.back();
            if (i + forgetful < count) config.save_keys = [](const auto&) { return Result<void>(); };
            nodes.push_back(serf::create_in(network, std::move(config)).value());
            if (i > 0) REQUIRE(nodes[i].join({"n0"}));
        }
        network.run_for(10s);
    }

    // Asks n0.
    Result<Json> call(const std::string& command, const Json& arguments) {
        if (command == before) std::exchange(then, [] {})();
        CommandContext node{nodes[0].memberlist(), keyrings[0], nodes[0]};
        node.is_in_consul = is_in_consul;
        node.saves_keys = [this] { return saves_keys; };
        return parsed_answer(command, node, arguments);
    }
    KeyRotation rotation(std::string key) {
        return {std::move(key),
                [this](const auto& command, const auto& arguments) { return call(command, arguments); },
                [this](const std::string& line) { lines.push_back(line); }};
    }
    bool has_said(const std::string& line) const {
        return std::find(lines.begin(), lines.end(), line) != lines.end();
    }
    std::size_t live_members(std::size_t node) {
        std::size_t live = 0;
        for (const serf::Member& member : nodes[node].members())
            live += member.status == serf::MemberStatus::alive ? 1U : 0U;
        return live;
    }

    const bool saves_keys;  // of n0
    testing::Network network;
    std::vector<std::shared_ptr<Keyring>> keyrings;
    std::vector<serf::Serf> nodes;
    std::vector<std::string> lines;
    bool is_in_consul = false;
    std::string before;  // the command before which `then` is called
    std::function<void()> then = [] {};
};

// An agent in a cluster of n0, n1 and n2, which do as they are told, but some of their answers are
// lost.
struct LossyCluster {
    Result<Json> call(const std::string& command, const Json&) {
        has_old_key = has_old_key && command != "keys remove";
        const std::vector<std::string> silent = lost(command);
        Json keys = Json::array();
        keys.push_back({{"key", fingerprint(new_key)}, {"members", 3}});
        if (has_old_key) keys.push_back({{"key", fingerprint(old_key)}, {"members", 3}});
        Json confirmed = Json::array();
        for (const char* const name : {"n0", "n1", "n2"}) {
            if (std::find(silent.begin(), silent.end(), name) == silent.end()) confirmed.push_back(name);
        }
        return Json{{"members", 3},
                    {"keys", keys},
                    {"missing", silent},
                    {"confirmed", confirmed},
                    {"refused", Json::object()}};
    }
    KeyRotation rotation() {
        return {to_base64(new_key),
                [this](const auto& command, const auto& arguments) { return call(command, arguments); },
                [this](const std::string& line) { lines.push_back(line); }};
    }

    std::function<std::vector<std::string>(const std::string& command)> lost;  // whose answers
    bool has_old_key = true;
    std::vector<std::string> lines;
};

}  // namespace

TEST_CASE("a rotation leaves all members with the new key only", "[tools]") {
    Cluster cluster(4);
    KeyRotation rotation = cluster.rotation(to_base64(new_key));
    CHECK(rotation.fingerprint() == fingerprint(new_key));
    CHECK(*rotation.advance());
    for (const auto& keyring : cluster.keyrings) CHECK(keyring->keys() == std::vector<Bytes>{new_key});
    // Each step names every member, in the order of their answers.
    REQUIRE(cluster.lines.size() == 16);
    CHECK(cluster.lines.front() == "fingerprint of the new key: " + fingerprint(new_key));
    const std::string old = fingerprint(old_key);
    const std::vector<std::pair<std::string, std::string>> steps{
        {"has the new key", "all members have the new key"},
        {"encrypts with the new key", "all members encrypt with the new key"},
        {"no longer has the key " + old, "no member has the key " + old + " any more"}};
    for (auto line = cluster.lines.begin() + 1; const auto& [each, all] : steps) {
        std::sort(line, line + 4);
        for (const char* const name : {"n0 ", "n1 ", "n2 ", "n3 "}) CHECK(*line++ == name + each);
        CHECK(*line++ == all);
    }
}

TEST_CASE("a rotation waits for members beyond a partition, and locks out nobody", "[tools]") {
    Cluster cluster(4);
    cluster.before = "keys use";  // that is, after all have installed the key
    cluster.then = [&] { cluster.network.partition({"n3"}); };
    KeyRotation rotation = cluster.rotation(to_base64(new_key));
    CHECK_FALSE(*rotation.advance());
    CHECK(cluster.has_said("n2 encrypts with the new key"));
    CHECK_FALSE(cluster.has_said("n3 encrypts with the new key"));
    CHECK(cluster.lines.back() == "waiting for n3");
    cluster.network.run_for(1min);
    CHECK(cluster.live_members(0) == 3);
    CHECK_FALSE(*rotation.advance());
    CHECK(cluster.lines.back() == "waiting for n3");
    CHECK(cluster.keyrings[0]->keys().size() == 2);

    cluster.network.heal();
    CHECK(cluster.network.run_until(
        [&] { return cluster.live_members(0) == 4 && cluster.live_members(3) == 4; }, 5min));
    CHECK(*cluster.rotation(rotation.fingerprint()).advance());  // --resume
    for (const auto& keyring : cluster.keyrings) CHECK(keyring->keys() == std::vector<Bytes>{new_key});
    cluster.network.run_for(1min);
    CHECK(cluster.live_members(3) == 4);
}

TEST_CASE("a rotation goes on once a dead member is declared to have left", "[tools]") {
    Cluster cluster(3);
    cluster.before = "keys use";
    cluster.then = [&] { cluster.nodes[2].shutdown(); };
    KeyRotation rotation = cluster.rotation(to_base64(new_key));
    CHECK_FALSE(*rotation.advance());
    cluster.network.run_for(1min);
    CHECK_FALSE(*rotation.advance());
    CHECK(cluster.nodes[0].remove_failed_node("n2"));
    CHECK(*rotation.advance());
    CHECK(cluster.keyrings[1]->keys() == std::vector<Bytes>{new_key});
}

TEST_CASE("a member that dies after the switch comes back with its keys, and the rotation goes on",
          "[tools]") {
    Cluster cluster(4);
    cluster.before = "keys remove";
    cluster.then = [&] { cluster.nodes[2].shutdown(); };
    KeyRotation rotation = cluster.rotation(to_base64(new_key));
    CHECK_FALSE(*rotation.advance());
    cluster.network.run_for(1min);
    CHECK_FALSE(*rotation.advance());
    CHECK(cluster.lines.back() == "waiting for n2");
    CHECK(cluster.keyrings[0]->keys() == std::vector<Bytes>{new_key});  // n2 has the old one
    CHECK(cluster.keyrings[2]->keys() == std::vector<Bytes>{new_key, old_key});

    serf::Config config = serf::Config::lan();
    config.node.name = "n2";
    config.node.log = nullptr;
    config.node.keyring = cluster.keyrings[2];
    config.save_keys = [](const auto&) { return Result<void>(); };
    config.node.advertise = cluster.nodes[2].memberlist().local_node().address;
    cluster.nodes[2] = serf::create_in(cluster.network, config).value();
    REQUIRE(cluster.nodes[2].join({"n0"}));
    cluster.network.run_for(10s);
    CHECK(*cluster.rotation(rotation.fingerprint()).advance());
    for (const auto& keyring : cluster.keyrings) CHECK(keyring->keys() == std::vector<Bytes>{new_key});
}

TEST_CASE("a rotation succeeds although one answer is lost each time", "[tools]") {
    LossyCluster cluster;
    std::map<std::string, int> calls;
    cluster.lost = [&](const std::string& command) {
        return std::vector{"n" + std::to_string(calls[command]++ % 3)};
    };
    KeyRotation rotation = cluster.rotation();
    int attempts = 1;
    while (!*rotation.advance() && attempts < 10) ++attempts;
    CHECK(attempts < 10);
    CHECK_FALSE(cluster.has_old_key);
}

TEST_CASE("a member that confirmed a step long ago has to confirm it again", "[tools]") {
    LossyCluster cluster;
    int attempt = 1;
    cluster.lost = [&](const std::string&) {
        if (attempt == 1) return std::vector<std::string>{"n1"};
        return attempt < 5 ? std::vector<std::string>{"n0", "n1"} : std::vector<std::string>{"n0"};
    };
    KeyRotation rotation = cluster.rotation();
    for (; attempt <= 5; ++attempt) CHECK_FALSE(*rotation.advance());
    CHECK(cluster.lines.back() == "waiting for n0");
    CHECK(cluster.has_old_key);
}

TEST_CASE("an agent that does not save its keys refuses to rotate, and changes nothing", "[tools]") {
    Cluster cluster(2, 2);
    CHECK_THAT(cluster.rotation(to_base64(new_key)).advance().error().message(),
               Catch::Contains("--keyring-file"));
    for (const auto& keyring : cluster.keyrings) CHECK(keyring->keys() == std::vector<Bytes>{old_key});
    CHECK(cluster.lines.empty());
}

TEST_CASE("a rotation names a member that does not save its keys, and stops before their use", "[tools]") {
    Cluster cluster(3, 1);
    // and with --resume
    for (const std::string& key : {to_base64(new_key), fingerprint(new_key)}) {
        CHECK_THAT(
            cluster.rotation(key).advance().error().message(),
            Catch::Contains("cannot save keys: n2.") && Catch::EndsWith("--resume " + fingerprint(new_key)));
        for (const auto& keyring : cluster.keyrings) CHECK(keyring->keys().front() == old_key);
    }
}

TEST_CASE("a key that the operator knows can be installed on members that do not save it", "[tools]") {
    Cluster cluster(2, 1);
    const Json installed =
        cluster.call("keys install", {{"key", to_base64(new_key)}, {"partial", true}}).value();
    CHECK(installed.at("unsaved") == Json::array({"n1"}));
    CHECK(installed.at("confirmed").size() == 2);
    CHECK(installed.at("refused").empty());
    CHECK_FALSE(cluster.call("keys use", {{"key", to_base64(new_key)}}).value().contains("unsaved"));
}

TEST_CASE("a step of a rotation changes nothing while a member is failed, unless it may be partial",
          "[tools]") {
    Cluster cluster(3);
    REQUIRE(cluster.call("keys install", {{"key", to_base64(new_key)}}));
    cluster.nodes[2].shutdown();
    REQUIRE(cluster.network.run_until([&] { return cluster.live_members(0) == 2; }, 1min));
    for (const auto& [command, key] :
         {std::pair{"keys install", Bytes(16, 3)}, {"keys use", new_key}, {"keys remove", new_key}}) {
        const auto changed = cluster.call(command, {{"key", to_base64(key)}});
        REQUIRE_FALSE(changed);
        CHECK_THAT(changed.error().message(), Catch::Contains("failed members") && Catch::EndsWith(": n2"));
        for (const auto& keyring : cluster.keyrings)
            CHECK(keyring->keys() == std::vector<Bytes>{old_key, new_key});
    }
    CHECK(cluster.call("keys", Json::object()).value().at("missing") == Json::array({"n2"}));

    const Json used = cluster.call("keys use", {{"key", to_base64(new_key)}, {"partial", true}}).value();
    CHECK(used.at("missing") == Json::array({"n2"}));
    CHECK(cluster.keyrings[1]->keys().front() == new_key);
    REQUIRE(cluster.nodes[0].remove_failed_node("n2"));
    CHECK(cluster.call("keys remove", {{"key", to_base64(old_key)}}));
    CHECK(cluster.keyrings[1]->keys() == std::vector<Bytes>{new_key});
}

TEST_CASE("a rotation resumes only with a key that a member has", "[tools]") {
    Cluster cluster(2);
    CHECK(cluster.rotation("0123456789abcdef").advance().error().code == Errc::unknown_key);
}

TEST_CASE("an agent without Serf refuses to rotate", "[tools]") {
    testing::Network network;
    Config config = Config::lan();
    config.name = "alone";
    config.keyring = Keyring::create(old_key).value();
    CommandContext node{network.create(config).value(), config.keyring};
    KeyRotation rotation(
        to_base64(new_key),
        [&](const std::string& command, const Json& arguments) {
            return parsed_answer(command, node, arguments);
        },
        [](const std::string&) {});
    CHECK(rotation.advance().error().code == Errc::invalid_argument);
}

TEST_CASE("in a Consul datacenter, keys are changed with a warning, but not rotated", "[tools]") {
    Cluster cluster(2);
    cluster.is_in_consul = true;
    const auto rotated = cluster.rotation(to_base64(new_key)).advance();
    REQUIRE_FALSE(rotated);
    CHECK_THAT(rotated.error().message(), Catch::Contains("consul keyring"));
    CHECK(cluster.keyrings[1]->keys() == std::vector<Bytes>{old_key});
    for (const auto& [command, key] :
         {std::pair{"keys install", new_key}, {"keys use", new_key}, {"keys remove", old_key}}) {
        const auto changed = cluster.call(command, {{"key", to_base64(key)}});
        REQUIRE(changed);
        CHECK_THAT(changed->value("warning", ""),
                   Catch::Contains("LAN pool") && Catch::Contains("consul keyring"));
    }
    CHECK(cluster.keyrings[1]->keys() == std::vector<Bytes>{new_key});
    CHECK(cluster.call("keys", Json::object()).value().at("answers") == 2);
}

}  // namespace memberlist::agent
