// Restarts, churn, pauses, key rotation and upgrades, each with a stated time bound.
#include "audited_cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

// Gossip reaches nearly every node within a second or two. The rest learn by push/pull, which in
// clusters of more than 32 members happens once a minute.
constexpr Within first_mesh = {90s};

std::string n(std::size_t number) { return "n" + std::to_string(number); }

void restart_all(Cluster& cluster, std::size_t nodes) {
    for (std::size_t i = 0; i < nodes; ++i) cluster.kill(n(i));
    cluster.run_for(1s);
    for (std::size_t i = 0; i < nodes; ++i) cluster.restart(n(i));
    // Operators list a few seed nodes. A single one accepts 256 streams at a time.
    for (std::size_t i = 0; i < nodes; ++i) cluster.join(n(i), {n((i + 1) % 16)});
}

std::size_t failures_seen(Cluster& cluster) {
    std::size_t sum = 0;
    for (const auto& name : cluster.running()) sum += cluster.events(name).count<NodeLeft>();
    return sum;
}

}  // namespace

TEST_CASE("64 nodes that restart together are a cluster again within a minute", "[sim][restart]") {
    AuditedCluster cluster{Nodes{64}, Seed{1}};
    cluster.run_until(full_mesh(), first_mesh);
    restart_all(cluster, 64);
    cluster.run_until(full_mesh(), within(60s));
}

TEST_CASE("half of 64 nodes restart together, and nobody is gone a minute later", "[sim][restart]") {
    AuditedCluster cluster{Nodes{64}, Seed{2}};
    cluster.run_until(full_mesh(), first_mesh);
    for (std::size_t i = 32; i < 64; ++i) cluster.kill(n(i));
    cluster.run_for(2s);
    for (std::size_t i = 32; i < 64; ++i) {
        cluster.restart(n(i));
        cluster.join(n(i), {n(i % 32)});
    }
    cluster.run_until(full_mesh(), within(60s));
}

TEST_CASE("a cluster that replaces a tenth of its nodes per minute converges within a minute",
          "[sim][churn]") {
    constexpr std::size_t nodes = 50;
    AuditedCluster cluster{Nodes{nodes}, Seed{3}, {}, Recording::counts_only};
    cluster.run_until(full_mesh(), first_mesh);
    std::size_t oldest = 1;
    for (int minute = 0; minute < 10; ++minute) {
        for (std::size_t i = 0; i < nodes / 10; ++i, ++oldest) {
            cluster.kill(n(oldest));
            cluster.start(n(oldest + nodes - 1));
            cluster.join(n(oldest + nodes - 1), {"n0"});
            cluster.run_for(60s / static_cast<int>(nodes / 10));
        }
        CHECK(cluster.live_count("n0") >= nodes);  // dead nodes count a little longer
    }
    cluster.run_until(full_mesh(), within(60s));
}

TEST_CASE("a quarter of the nodes stops for up to a minute, and all are back half a minute later",
          "[sim][pause]") {
    const Duration pause = GENERATE(Duration(1s), Duration(5s), Duration(20s), Duration(60s));
    AuditedCluster cluster{Nodes{32}, Seed{4}};
    cluster.run_until(full_mesh(), within(10s));
    for (std::size_t i = 0; i < 32; i += 4) cluster.pause(n(i), for_(pause));
    cluster.run_for(pause);
    cluster.run_until(full_mesh(), within(30s));
    if (pause == Duration(1s)) CHECK(failures_seen(cluster) == 0);
}

TEST_CASE("the key is rotated under loss or a partition, and nobody is locked out", "[sim][keys]") {
    const bool is_divided = GENERATE(false, true);
    constexpr std::size_t nodes = 24;
    std::vector<std::shared_ptr<Keyring>> rings;
    AuditedCluster cluster{Nodes{nodes}, Seed{5}, [&](endpoint::EndpointConfig& config, core::Questions&) {
                               rings.push_back(*Keyring::create(Bytes(16, 1)));
                               config.frame.keyring = rings.back();
                           }};
    cluster.run_until(full_mesh(), within(10s));
    cluster.set_packet_loss(0.1);
    if (is_divided) cluster.partition({"n1", "n2", "n3", "n4", "n5", "n6"});
    const auto on_all_in_turn = [&](auto change) {
        for (auto& ring : rings) {
            REQUIRE(change(*ring));
            cluster.run_for(200ms);
        }
    };
    on_all_in_turn([](Keyring& ring) { return ring.add(Bytes(32, 2)); });
    on_all_in_turn([](Keyring& ring) { return ring.use(Bytes(32, 2)); });
    cluster.run_for(30s);  // until no stream with the old key is under way
    on_all_in_turn([](Keyring& ring) { return ring.remove(Bytes(16, 1)); });
    cluster.heal();
    cluster.run_until(full_mesh(), within(60s));
    for (std::size_t i = 0; i < nodes; ++i) {
        CHECK(cluster.state(n(i)).drops[Errc::decrypt_failed] == 0);
        if (!is_divided) CHECK(cluster.events(n(i)).count<NodeLeft>() == 0);
    }
}

TEST_CASE("a cluster is upgraded node by node to a newer protocol, and no node is declared failed",
          "[sim][upgrade]") {
    constexpr std::size_t nodes = 12;
    const auto version = [](std::uint8_t most, std::uint8_t spoken) {
        return [most, spoken](endpoint::EndpointConfig& config, core::Questions&) {
            config.local.versions.protocol_max = most;
            config.local.versions.protocol = spoken;
        };
    };
    AuditedCluster cluster{Nodes{nodes}, Seed{6}, version(2, 2)};
    cluster.run_until(full_mesh(), within(10s));
    // First every node understands the new version, then every node speaks it.
    for (const auto& release : {version(5, 2), version(5, 5)}) {
        for (std::size_t i = 0; i < nodes; ++i) {
            const OpId leave = cluster.begin(n(i), endpoint::AnnounceLeave{5s});
            REQUIRE(cluster.run_until([&] { return cluster.result(n(i), leave) != nullptr; }, 5s));
            cluster.shutdown(n(i));
            cluster.run_for(1s);
            cluster.restart(n(i), release);
            cluster.join(n(i), {n((i + 1) % nodes)});
            cluster.run_for(4s);
        }
    }
    cluster.run_until(full_mesh(), within(10s));
    for (std::size_t i = 0; i < nodes; ++i) {
        for (const auto& left : cluster.events_of<NodeLeft>(n(i))) CHECK(left.graceful);
        CHECK(cluster.state(n(i)).drops[Errc::incompatible_protocol] == 0);
    }
}

TEST_CASE("200 nodes that join one seed at once are a cluster within ten seconds", "[sim][storm]") {
    AuditedCluster cluster{Nodes{200}, Seed{7}, {}, Recording::counts_only};
    cluster.run_until(full_mesh(), within(10s));
    CHECK(failures_seen(cluster) == 0);
}

TEST_CASE("1000 nodes that restart together are a cluster again within 90 seconds", "[sim][large]") {
    // A restart erases the memory of a node, so the nodes need not have met before it. Runs without
    // the auditor: with it the test takes 100 s instead of 61.
    Cluster cluster{Seed{8}, Recording::counts_only};
    cluster.start_many(1'000);
    cluster.run_for(1s);
    restart_all(cluster, 1'000);
    cluster.run_until(full_mesh(), within(90s));
}
