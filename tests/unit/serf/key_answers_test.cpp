// A change of keys succeeds only if every member has made it.
#include "serf/rpc/key_answers.hpp"

#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::key_answers_test {

struct KeyedCluster {
    KeyedCluster() {
        for (const char* name : {"a", "b", "c"}) add(name);
        network.run_for(10s);
    }
    void add(const std::string& name, std::string snapshot = {}) {
        Config config = named(name);
        config.snapshot = std::move(snapshot);
        config.node.secret_key = Bytes(16, 1);
        config.node.seeds = {"a"};
        nodes.push_back(create(network, config).serf);
    }

    Network network;
    std::vector<Serf> nodes;
};

TEST_CASE_METHOD(KeyedCluster, "a change of keys fails, and names the members that are silent or refuse") {
    nodes[2].shutdown();
    SECTION("one is silent") {
        const Error error = nodes[0].install_key(Bytes(16, 2)).error();
        CHECK(error.code == Errc::no_response);
        CHECK(error.detail == "install-key is incomplete: 2 of 3 members reported success; no answer from c");
    }
    SECTION("the others refuse") {
        const Error error = nodes[0].use_key(Bytes(16, 2)).error();
        CHECK(error.code == Errc::remote_error);
        CHECK(error.detail ==
              "use-key is incomplete: 0 of 3 members reported success; refused by a, b: requested "
              "key is not in the keyring; no answer from c");
    }
    SECTION("a list only shows it") { CHECK_FALSE(nodes[0].list_keys().value().is_complete()); }
}

TEST_CASE_METHOD(KeyedCluster, "a change of keys ends as soon as all members have made it") {
    const TimePoint began = network.now();
    CHECK(nodes[0].install_key(Bytes(16, 2)).value().answered == std::vector<std::string>{"a", "b", "c"});
    CHECK(network.now() - began < 2s);
}

TEST_CASE_METHOD(KeyedCluster, "the answer of a newcomer does not stand in for a silent member") {
    nodes[2].shutdown();
    add("d");
    const KeyAnswers answers =
        ask_about_keys(nodes[0], KeyStep::install, Bytes(16, 2), FailedMembers::left_out).value();
    REQUIRE(answers.report.answered == std::vector<std::string>{"a", "b", "d"});
    CHECK(answers.silent == std::vector<std::string>{"c"});
    CHECK_FALSE(answers.report.is_complete());
}

TEST_CASE_METHOD(KeyedCluster, "neither side of a partition changes its keys, until the partition is over") {
    network.partition({"c"});
    network.run_for(2min);
    const Bytes key(16, 2);
    for (const auto& [asker, failed] : {std::pair(0U, "c"), std::pair(2U, "a, b")}) {
        Serf& node = nodes[asker];
        for (const auto& step : {node.install_key(key), node.use_key(key), node.remove_key(key)}) {
            REQUIRE_FALSE(step);
            CHECK(step.error().code == Errc::no_response);
            CHECK_THAT(step.error().detail, Catch::EndsWith(std::string("or are removed: ") + failed));
        }
        CHECK(node.list_keys().value().keys.size() == 1);
    }
    network.heal();
    network.run_for(2min);
    CHECK(nodes[2].install_key(key).value().members == 3);
}

TEST_CASE_METHOD(KeyedCluster, "members that have left or were removed do not hold up a change of keys") {
    REQUIRE(nodes[1].leave());
    nodes[2].shutdown();
    network.run_for(2min);
    REQUIRE_FALSE(nodes[0].install_key(Bytes(16, 2)));
    REQUIRE(nodes[0].remove_failed_node("c"));
    CHECK(nodes[0].install_key(Bytes(16, 2)).value().members == 1);
}

TEST_CASE_METHOD(KeyedCluster, "a missing member of the snapshot holds up a change of keys, too") {
    const SnapshotFolder folder;
    folder.write("alive: gone 10.9.9.9:7946\n");
    add("d", folder.path());
    const auto refused = nodes[3].install_key(Bytes(16, 2));
    REQUIRE_FALSE(refused);
    CHECK_THAT(refused.error().detail, Catch::EndsWith(": gone"));
    REQUIRE(nodes[3].remove_failed_node("gone"));
    CHECK(nodes[3].install_key(Bytes(16, 2)).value().members == 4);
    nodes[3].shutdown();
}

TEST_CASE_METHOD(KeyedCluster, "the agent changes the keys of the living members, as Go's does") {
    const std::size_t living = GENERATE(1U, 2U);
    for (std::size_t i = living; i < nodes.size(); ++i) nodes[i].shutdown();
    network.run_for(2min);
    const KeyReport report =
        ask_about_keys(nodes[0], KeyStep::install, Bytes(16, 2), FailedMembers::left_out).value().report;
    CHECK(report.is_complete());
    CHECK(report.members == living);
}

TEST_CASE("the error of a change of keys names twenty members, and counts the rest") {
    KeyAnswers answers;
    answers.report.members = 25;
    answers.silent.assign(25, "line\nbreak");
    const std::string text = outcome_of(KeyStep::remove, answers, Errc::no_response).error().detail;
    CHECK(text.ends_with(" and 5 more"));
    CHECK(text.find('\n') == std::string::npos);
}

}  // namespace memberlist::serf::key_answers_test
