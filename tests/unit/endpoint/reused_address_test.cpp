// The address of a departed member may pass to another cluster. Ours is "seed", "a" and "b".
#include "endpoint/credentials.hpp"
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"

namespace memberlist::sim::reused_address_test {

Cluster::Customize with_seeds(std::vector<std::string> seeds) {
    return [seeds = std::move(seeds)](endpoint::EndpointConfig& config, core::Questions&) {
        config.seeds = seeds;
        config.seed_rejoin_interval = 10s;
    };
}

Cluster::Customize joining_once(std::string seed) {
    return [seed = std::move(seed)](endpoint::EndpointConfig& config, core::Questions&) {
        config.seeds = {seed};
        config.seed_rejoin_interval = config.swim.heal_interval = 0s;
    };
}

void without_healing(endpoint::EndpointConfig& config, core::Questions&) { config.swim.heal_interval = 0s; }

// Only "a" tries to find anybody again. "other" is the first node of another cluster.
struct Neighbors {
    explicit Neighbors(const Cluster::Customize& a = with_seeds({"10.0.0.1"})) {
        cluster.set_telemetry(log.logger());
        for (const char* name : {"seed", "b", "other"}) cluster.start(name, without_healing);
        cluster.set_host("seeds.test", {cluster.address("seed")});
        cluster.start("a", a);
        cluster.join("a", {"b"});
        cluster.join("b", {"seed"});
        cluster.run_for(1min);
        REQUIRE(cluster.live_count("a") == 3);
    }
    void stop(const std::string& name, bool leaves) {
        if (leaves) cluster.begin(name, endpoint::AnnounceLeave{5s});
        cluster.run_for(5s);
        cluster.kill(name);
        cluster.run_for(3min);
    }
    void start_heir() { cluster.start_at("heir", cluster.address("seed"), without_healing); }
    void start_heir_in_other_cluster() {
        start_heir();
        cluster.join("heir", {"other"});
    }
    void isolate_a() {
        cluster.partition({"a"});
        cluster.run_for(5min);
        REQUIRE(cluster.live_count("a") == 1);
    }
    std::size_t members_later(const std::string& name) {
        cluster.run_for(15min);
        return cluster.live_count(name);
    }
    std::ptrdiff_t advice_lines() const {
        return std::ranges::count_if(log.lines, [](const std::string& line) {
            return line.find("not joining") != line.npos && line.find("agent join 10.0.0.") != line.npos;
        });
    }

    test::LogRecorder log;
    Cluster cluster;
};

TEST_CASE("a key or a label proves nothing while a setting lets nodes without it in") {
    frame::FrameConfig frame;
    frame.label = "shop";
    const auto keyring = std::make_shared<Keyring>();
    frame.keyring = keyring;
    CHECK_FALSE(endpoint::credentials_of(frame).key);
    REQUIRE(keyring->add(Bytes(16, 7)));
    CHECK((endpoint::credentials_of(frame).key && endpoint::credentials_of(frame).label));
    const bool is_first = GENERATE(true, false);
    (is_first ? frame.verify_incoming : frame.verify_outgoing) = false;
    (is_first ? frame.accept_any_label : frame.skip_inbound_label_check) = true;
    CHECK_FALSE(endpoint::credentials_of(frame).key);
    CHECK_FALSE(endpoint::credentials_of(frame).label);
}

TEST_CASE("a cluster that inherits a seed's address is not joined, and one line names the join") {
    Neighbors n;
    n.stop("seed", GENERATE(true, false));
    n.start_heir();
    n.cluster.run_for(GENERATE(0s, 14s));
    n.cluster.join("heir", {"other"});
    CHECK(n.members_later("other") == 2);
    CHECK(n.advice_lines() == 1);
    n.cluster.join("a", {"10.0.0.1"});
    CHECK(n.members_later("other") == 4);
}

TEST_CASE("a seed's address stays suspicious while the seed is unreachable, and once it is forgotten") {
    const bool is_kept = GENERATE(true, false);
    Neighbors n([&](auto& config, auto& questions) {
        with_seeds({"10.0.0.1"})(config, questions);
        config.swim.heal_retention = 1min;
        config.swim.unreachable_first = is_kept;
    });
    n.cluster.kill("b");
    n.cluster.restart("b", [&](auto& config, auto&) { config.swim.unreachable_first = is_kept; });
    n.cluster.join("b", {"a"});
    n.stop("seed", false);
    n.start_heir_in_other_cluster();
    CHECK(n.members_later("other") == 2);
}

TEST_CASE("a seed that restarts and stays alone is joined, under any name") {
    Neighbors n;
    n.stop("seed", GENERATE(true, false));
    SECTION("its own") { n.cluster.restart("seed"); }
    SECTION("a new one") { n.start_heir(); }
    n.cluster.run_for(45s);
    CHECK(n.cluster.live_count("a") == 3);
}

TEST_CASE("what a seed's host name resolves to is joined without a look") {
    Neighbors n(with_seeds({"seeds.test"}));
    n.stop("seed", true);
    n.start_heir_in_other_cluster();
    CHECK(n.members_later("other") == 4);
}

TEST_CASE("a seed that was never reached is joined, although others have departed") {
    Neighbors n(with_seeds({"10.0.0.1", "10.0.0.99"}));
    n.stop("seed", true);
    n.cluster.start_at("late", SocketAddress::parse("10.0.0.99:7946").value());
    n.cluster.join("late", {"other"});
    CHECK(n.members_later("other") == 4);
}

TEST_CASE("two failed hosts that return in another cluster do not vouch for each other") {
    Neighbors n(with_seeds({}));
    for (const char* name : {"seed", "b"}) n.stop(name, false);
    for (const char* name : {"seed", "b"}) {
        n.cluster.restart(name);
        n.cluster.join(name, {"other"});
    }
    CHECK(n.members_later("other") == 3);
    CHECK(n.advice_lines() == 1);
}

TEST_CASE("a node that is alone does not lead the members that it lost into another cluster") {
    Neighbors n(with_seeds({GENERATE("10.0.0.1", "seeds.test")}));
    n.isolate_a();
    n.stop("seed", false);
    const std::string heir = GENERATE("heir", "seed");
    if (heir == "heir") n.start_heir();
    if (heir == "seed") n.cluster.restart("seed");
    n.cluster.join(heir, {"other"});
    n.cluster.run_for(1s);
    n.cluster.heal();
    n.cluster.partition({"b"});
    n.cluster.run_for(5min);
    n.cluster.heal();
    n.cluster.run_for(15min);
    CHECK(n.cluster.events("other").count<NodeJoined>("b") == 0);
}

TEST_CASE("a host that returns under its name gets time to join another cluster") {
    Neighbors n;
    n.stop("seed", GENERATE(true, false));
    n.cluster.restart("seed");
    n.cluster.run_for(14s);
    n.cluster.join("seed", {"other"});
    CHECK(n.members_later("other") == 2);
    CHECK(n.advice_lines() == 1);
}

TEST_CASE("a host that failed in another cluster and came to ours does not vouch for that cluster") {
    Neighbors n;
    n.stop("seed", false);
    const auto remembers = [](auto& config, auto& questions) {
        without_healing(config, questions);
        config.swim.gossip_to_the_dead_time = 1h;
    };
    n.cluster.restart("seed", remembers);
    n.cluster.start("mover");
    n.cluster.join("seed", {"other", "mover"});
    n.stop("mover", false);
    n.cluster.restart("mover");
    n.cluster.join("mover", {"b"});
    CHECK(n.members_later("other") == 2);
}

TEST_CASE("a node that is alone does not lead its lost members to a seed that was alone at first") {
    Neighbors n;
    n.cluster.partition({"b"});
    n.stop("seed", false);
    n.start_heir();
    REQUIRE(n.members_later("a") == 2);
    n.cluster.join("other", {"heir"});
    n.cluster.heal();
    CHECK(n.members_later("b") == 1);
}

TEST_CASE("an earlier crash does not keep a node that is alone from its restarted seed") {
    Neighbors n;
    n.stop("b", false);
    n.stop("seed", true);
    n.cluster.restart("seed");
    n.cluster.join("other", {"seed"});
    CHECK(n.members_later("a") == 3);
}

TEST_CASE("a node that is alone returns through its seed to a cluster that has changed") {
    Neighbors n;
    n.isolate_a();
    n.cluster.join("other", {"seed"});
    n.stop("b", true);
    n.cluster.heal();
    CHECK(n.members_later("a") == 3);
}

TEST_CASE("a node whose peers have all left joins the cluster that replaces them") {
    Neighbors n;
    for (const char* name : {"seed", "b"}) n.stop(name, true);
    n.start_heir_in_other_cluster();
    CHECK(n.members_later("a") == 3);
}

TEST_CASE("without rejoining and healing, a node that has reached a seed never tries it again") {
    Neighbors n(joining_once(GENERATE("10.0.0.1", "seeds.test")));
    for (const char* name : {"seed", "b"}) n.stop(name, true);
    n.start_heir();
    CHECK(n.members_later("a") == 1);
}

TEST_CASE("without rejoining and healing, a node with peers still tries its seed until it answers") {
    Neighbors n(joining_once("late.test"));
    n.cluster.set_host("late.test", {n.cluster.address("other")});
    CHECK(n.members_later("a") == 4);
}

}  // namespace memberlist::sim::reused_address_test
