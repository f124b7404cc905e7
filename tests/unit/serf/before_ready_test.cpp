// Calls of a node that has not joined its seeds yet.
#include "serf/core/config.hpp"
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::before_ready_test {

// The members "a" and "b", whose clocks have advanced since they joined.
struct OldCluster {
    OldCluster() {
        for (int i = 0; i < 600; ++i, network.run_for(20ms)) {
            REQUIRE(a.serf.user_event("old", as_bytes(std::to_string(i))));
            static_cast<void>(a.serf.start_query("old", {}, {}, nullptr));
        }
        network.run_for(1min);
    }
    TestNode start(const std::string& name, std::vector<std::string> seeds, std::string snapshot = {}) {
        Config config = named(name);
        config.snapshot = std::move(snapshot);
        config.node.secret_key = Bytes(16, 1);
        config.node.seeds = std::move(seeds);
        return create(network, config);
    }

    Network network;
    TestNode a = start("a", {});
    TestNode b = start("b", {"a"});
};

TEST_CASE_METHOD(OldCluster, "an event that is sent right after create() reaches the members") {
    TestNode job = start("job", {"a"});
    REQUIRE(job.serf.user_event("hello"));
    SECTION("the node stays") {}
    SECTION("the node leaves at once") {
        REQUIRE(job.serf.leave());
        job.serf.shutdown();
    }
    network.run_for(5s);
    for (const TestNode& node : {a, b, job}) CHECK(std::ranges::count(node.notes->events, "hello ") == 1);
}

TEST_CASE_METHOD(OldCluster, "a query waits for the join, and only start_query() fails instead") {
    TestNode job = start("job", {"a"});
    CHECK(job.serf.start_query("load", {}, {}, nullptr).error().code == Errc::not_ready);
    CHECK(job.serf.query("load", {}, {.wants_acks = true}).value().acks.size() == 3);
    CHECK(job.serf.start_query("load", {}, {}, nullptr));
}

TEST_CASE_METHOD(OldCluster, "a change of keys waits for the join") {
    CHECK(start("job", {"a"}).serf.install_key(Bytes(16, 2)).value().members == 3);
    CHECK(b.serf.memberlist().keyring()->keys().size() == 2);
}

TEST_CASE_METHOD(OldCluster, "once each seed has failed, events and queries go on, but no key is changed") {
    TestNode job = start("job", {"10.9.9.9"});
    REQUIRE(job.serf.user_event("hello"));
    CHECK(job.serf.install_key(Bytes(16, 2)).error().code == Errc::not_ready);
    CHECK(job.serf.memberlist().keyring()->keys().size() == 1);
    CHECK(job.serf.query("load", {}, {.wants_acks = true}).value().acks == std::vector<std::string>{"job"});
    CHECK(job.serf.list_keys().value().members == 1);
    CHECK(job.notes->events.size() == 1);
    REQUIRE(job.serf.join({"a"}));
    CHECK(job.serf.install_key(Bytes(16, 2)).value().members == 3);
}

TEST_CASE_METHOD(OldCluster, "a node without seeds waits in the same way for the members of its snapshot") {
    const SnapshotFolder folder;
    folder.write("alive: a " + a.serf.local_member().address.to_string() + "\n");
    TestNode again = start("again", {}, folder.path());
    SECTION("events") {
        for (int i = 0; i < 1'000; ++i) REQUIRE(again.serf.user_event("hello"));
        network.run_for(1min);
        CHECK(std::ranges::count(b.notes->events, "hello ") >= 990);
    }
    SECTION("a query") { CHECK(again.serf.query("load", {}, {.wants_acks = true}).value().acks.size() == 3); }
    SECTION("a key") { CHECK(again.serf.install_key(Bytes(16, 2)).value().members == 3); }
    SECTION("start_query() does not fail") { CHECK(again.serf.start_query("load", {}, {}, nullptr)); }
}

TEST_CASE_METHOD(OldCluster,
                 "a node whose previous members are gone changes its keys only once it has removed them") {
    const SnapshotFolder folder;
    folder.write("alive: gone 10.9.9.9:7946\n");
    TestNode again = start("again", {}, folder.path());
    REQUIRE(again.serf.user_event("hello"));
    CHECK(again.serf.install_key(Bytes(16, 2)).error().code == Errc::not_ready);
    CHECK(again.notes->events.size() == 1);
    REQUIRE(again.serf.remove_failed_node("gone"));
    CHECK(again.serf.install_key(Bytes(16, 2)));
}

TEST_CASE_METHOD(OldCluster, "a node that is its own only seed can change its keys at once") {
    CHECK(start("founder", {"founder"}).serf.install_key(Bytes(16, 2)));
}

TEST_CASE_METHOD(OldCluster, "a query that is canceled while it waits for the seeds is never sent") {
    TestNode job = start("job", {"a"});
    std::vector<std::error_code> ends;
    const auto note = [&](std::error_code error, const QueryReplies&) { ends.push_back(error); };
    Memberlist(job.serf.memberlist()).cancel(job.serf.start_query("canceled", {}, {}, note, {}));
    network.run_for(1min);
    CHECK(ends == std::vector{make_error_code(Errc::operation_canceled)});
    CHECK(a.notes->queries.back().name == "old");
}

TEST_CASE("a leave ends the wait of a query for seeds that never answer") {
    Network network;
    const TestNode seed = create(network, named("seed"));
    Config config = named("job");
    config.node.seeds = {"seed"};
    config.node.tcp_timeout = 10min;
    network.partition({"seed"});
    TestNode job = create(network, config);
    bool has_ended = false;
    job.serf.start_query("load", {}, {}, [&](std::error_code, const QueryReplies&) { has_ended = true; }, {});
    network.run_for(10s);
    REQUIRE_FALSE(has_ended);
    REQUIRE(job.serf.leave());
    network.run_for(10s);
    CHECK(has_ended);
}

TEST_CASE_METHOD(OldCluster, "only so many queries wait for the seeds") {
    TestNode job = start("job", {"a"});
    std::size_t refused = 0;
    const auto note = [&](std::error_code error, const QueryReplies&) {
        refused += error == Errc::limit_exceeded && !job.serf.memberlist().is_ready();
    };
    for (std::size_t i = 0; i < CoreLimits::open_queries + 2; ++i)
        job.serf.start_query("load", {}, {.nodes = {"nobody"}}, note, {});
    network.run_for(10s);
    CHECK(refused == 2);
}

}  // namespace memberlist::serf::before_ready_test
