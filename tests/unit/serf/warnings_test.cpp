// What a Serf node's log says about changes of keys, and about a restart that finds nobody.
#include <map>

#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::warnings_test {

using Lines = std::vector<std::string>;

// Nodes with one-letter names, each always at the same address.
struct Logged {
    static std::string address(const std::string& name) {
        return "10.1.0." + std::to_string(int{name.front()}) + ":7946";
    }
    Config config_of(const std::string& name) {
        Config config = named(name);
        config.node.advertise = SocketAddress::parse(address(name)).value();
        config.node.secret_key = Bytes(16, 1);
        config.save_keys = [](const auto&) { return Result<void>(); };
        config.node.log = [this, name](const LogRecord& record) {
            logs[name].push_back(std::string(log_level_name(record.level)) + ' ' + render(record));
        };
        return config;
    }
    std::vector<Serf> start_three() {
        std::vector<Serf> nodes;
        for (const std::string name : {"a", "b", "c"}) {
            nodes.push_back(create(network, config_of(name)).serf);
            if (name != "a") REQUIRE(nodes.back().join({address("a")}));
        }
        network.run_for(5s);
        return nodes;
    }
    Serf restart_with(const Lines& previous, Lines seeds = {}) {
        std::string snapshot;
        for (const std::string& name : previous) snapshot += "alive: " + name + ' ' + address(name) + '\n';
        folder.write(snapshot, "a");
        Config config = config_of("a");
        config.snapshot = folder.path("a");
        config.node.seeds = std::move(seeds);
        return create(network, config).serf;
    }
    // The node's lines with this word since the last call.
    Lines take(const std::string& name, const std::string& word) {
        Lines lines = std::exchange(logs[name], {});
        std::erase_if(lines, [&](const std::string& line) { return line.find(word) == std::string::npos; });
        return lines;
    }

    std::map<std::string, Lines> logs;
    const SnapshotFolder folder;
    Network network;
};

TEST_CASE("a complete rotation leaves one line for each step at each member, without a key or a warning") {
    Logged logged;
    std::vector<Serf> nodes = logged.start_three();
    REQUIRE(nodes[0].install_key(Bytes(16, 2))->is_complete());
    REQUIRE(nodes[0].use_key(Bytes(16, 2))->is_complete());
    REQUIRE(nodes[0].remove_key(Bytes(16, 1))->is_complete());
    REQUIRE(nodes[0].list_keys()->is_complete());
    for (const std::string name : {"a", "b", "c"}) {
        CHECK(logged.take(name, "key") == Lines{"INFO Received install-key query from a",
                                                "INFO Received use-key query from a",
                                                "INFO Received remove-key query from a"});
    }
}

TEST_CASE("a change of keys that a shutdown ends is an error") {
    Logged logged;
    std::vector<Serf> nodes = logged.start_three();
    nodes[2].shutdown();
    Memberlist(nodes[0].memberlist()).start_timer(1s, [&](std::error_code) { nodes[0].shutdown(); });
    CHECK(nodes[0].install_key(Bytes(16, 2)).error().code == Errc::shutting_down);
}

TEST_CASE("a member logs each refusal of a key, and one of them a minute as an error") {
    Logged logged;
    std::vector<Serf> nodes = logged.start_three();
    REQUIRE_FALSE(nodes[0].use_key(Bytes(16, 2)));
    REQUIRE_FALSE(nodes[0].remove_key(Bytes(16, 1)));
    logged.network.run_for(1min);
    REQUIRE_FALSE(nodes[0].install_key(Bytes(5, 2)));
    CHECK(logged.take("b", "key") ==
          Lines{"ERR Failed to change primary key: requested key is not in the keyring (asked by a)",
                "INFO Failed to remove key: removing the primary key is not allowed (asked by a)",
                "ERR Failed to install key: key size must be 16, 24 or 32 bytes (asked by a)"});
}

TEST_CASE("a restarted node says once that no member of its snapshot answers, with or without seeds") {
    Logged logged;
    const Serf node = logged.restart_with({"b", "c"}, GENERATE(Lines{}, Lines{"10.9.0.1:7946"}));
    logged.network.run_for(10min);
    CHECK(logged.take("a", "re-join") ==
          Lines{"WARN Failed to re-join any previously known node; this node is alone, and keeps trying"});
}

TEST_CASE("a restarted node that finds one member of its snapshot does not warn, whichever it is") {
    Logged logged;
    Serf survivor = create(logged.network, logged.config_of(GENERATE("b", "c", "d"))).serf;
    const Serf node = logged.restart_with({"b", "c", "d"});
    logged.network.run_for(1min);
    CHECK(node.members().size() == 2);
    survivor.shutdown();
    logged.network.run_for(10min);
    CHECK(logged.take("a", "re-join").empty());
}

TEST_CASE("a restarted node does not warn of a refusal while members of its snapshot are untried") {
    Logged logged;
    const std::string name = GENERATE("b", "c", "d");
    for (const char* any : {"b", "c", "d"}) create(logged.network, logged.config_of(any)).serf.shutdown();
    const Serf survivor = create(logged.network, logged.config_of(name)).serf;
    const Serf node = logged.restart_with({"b", "c", "d"});
    logged.network.run_for(1min);
    CHECK(node.members().size() == 2);
    CHECK(logged.take("a", "re-join").empty());
}

TEST_CASE("a restarted node that finds its seed does not warn of its snapshot") {
    Logged logged;
    const Serf seed = create(logged.network, logged.config_of("s")).serf;
    const Serf node = logged.restart_with({"b"}, {Logged::address("s")});
    logged.network.run_for(10min);
    CHECK(logged.take("a", "re-join").empty());
}

}  // namespace memberlist::serf::warnings_test
