// The cache of examples/sharded_cache never returns a value that has been overwritten.
#include <memberlist/testing.hpp>

#include "../../../examples/sharded_cache/cache.hpp"
#include "support/catch.hpp"

namespace memberlist::sharded_cache_test {
namespace {

using namespace std::chrono_literals;

constexpr int keys = 200;

Config named(const std::string& name) {
    Config config = Config::own_cluster("cache", Bytes(16, 1));
    config.name = name;
    config.log = nullptr;
    config.metadata = to_bytes(Shard::mark);
    if (name != "anna") config.seeds = {"anna"};
    return config;
}

struct Cluster {
    Cluster() {
        for (const char* name : {"anna", "bert", "cleo"}) start(name);
        put_all("old");
    }

    void start(const std::string& name) {
        const auto create = [this](Config config) { return network.create(std::move(config)); };
        caches.push_back(std::make_unique<Cache>(named(name), create));
        settle();
    }

    void settle() {
        const auto lists_all = [&](const auto& cache) {
            return cache->node().member_count() == caches.size();
        };
        REQUIRE(network.run_until([&] { return std::ranges::all_of(caches, lists_all); }, 10min));
    }

    void wait_until_anna_lists(std::size_t members) {
        REQUIRE(network.run_until([&] { return caches[0]->node().member_count() == members; }, 10min));
    }

    void put_all(const std::string& value, std::size_t through = 0) {
        for (int key = 0; key < keys; ++key) REQUIRE(caches[through]->put(std::to_string(key), value));
    }

    int count(const std::string& value) {
        int found = 0;
        for (int key = 0; key < keys; ++key)
            found += as_text(caches[0]->get(std::to_string(key)).value()) == value ? 1 : 0;
        return found;
    }

    int keys_of(const std::string& name) {
        const Members members = caches[0]->node().snapshot();
        int owned = 0;
        for (int key = 0; key < keys; ++key)
            owned += members.owner(std::to_string(key)).value().name == name ? 1 : 0;
        return owned;
    }

    testing::Network network;
    std::vector<std::unique_ptr<Cache>> caches;
};

TEST_CASE("a member that joins and leaves costs the cache only the keys that it has owned") {
    Cluster cluster;
    cluster.start("dora");
    const int moved = cluster.keys_of("dora");
    REQUIRE(moved > 0);
    cluster.network.run_for(5s);
    CHECK(cluster.count("old") == keys - moved);

    cluster.put_all("new");
    REQUIRE(cluster.caches.back()->node().leave(20s));
    cluster.caches.pop_back();
    cluster.settle();
    CHECK(cluster.count("old") == 0);
    CHECK(cluster.count("new") == keys - moved);
}

TEST_CASE("a member without a cache takes no keys") {
    Cluster cluster;
    Config config = named("agent");
    config.metadata = {};
    const Memberlist agent = cluster.network.create(config).value();
    cluster.wait_until_anna_lists(4);
    cluster.network.run_for(5s);
    CHECK(cluster.count("old") == keys);
    cluster.put_all("new");
    CHECK(cluster.count("new") == keys);
}

TEST_CASE("a member of the cache that fails and returns has no overwritten values") {
    const Duration absence = GENERATE(Duration(20s), Duration(5min));
    const bool is_paused = GENERATE(false, true);
    CAPTURE(absence.count(), is_paused);
    Cluster cluster;
    const TimePoint end = cluster.network.now() + absence;
    if (is_paused) {
        cluster.network.pause("cleo", absence);
    } else {
        cluster.network.partition({"cleo"});
    }
    cluster.wait_until_anna_lists(2);
    cluster.put_all("new");
    REQUIRE(cluster.network.now() < end);
    cluster.network.run_for(end - cluster.network.now());
    cluster.network.heal();
    cluster.settle();
    CHECK(cluster.count("old") == 0);

    cluster.network.run_for(1min);
    cluster.put_all("newest");
    CHECK(cluster.count("newest") == keys);
}

TEST_CASE("the cache forgets what a member that was cut off has overwritten") {
    Cluster cluster;
    cluster.network.partition({"cleo"});
    cluster.network.run_for(5min);
    cluster.put_all("new", 2);
    cluster.network.heal();
    cluster.settle();
    CHECK(cluster.count("old") == 0);
}

// One shard with so many entries that a sweep takes many slices, and a member that takes keys.
struct LargeShard {
    static constexpr std::size_t entries = 20'000;

    LargeShard() {
        network.run_for(1s);
        for (std::size_t key = 0; key < entries; ++key) shard->put(anna, std::to_string(key), "old");
    }

    Config with_shard(Config config) {
        config.on_event = [held = shard](Memberlist& node, const Event& event) {
            held->on_event(node, event);
        };
        return config;
    }

    // Returns the keys that move to the new member.
    std::vector<std::string> add_bert() {
        bert = network.create(named("bert")).value();
        REQUIRE(network.run_until([&] { return anna.member_count() == 2; }, 1min));
        const Members members = anna.snapshot();
        std::vector<std::string> moved;
        for (std::size_t key = 0; key < entries; ++key) {
            if (members.owner(std::to_string(key)).value().name == "bert")
                moved.push_back(std::to_string(key));
        }
        REQUIRE_FALSE(moved.empty());
        return moved;
    }

    testing::Network network;
    std::shared_ptr<Shard> shard = std::make_shared<Shard>();
    Memberlist anna = network.create(with_shard(named("anna"))).value();
    std::optional<Memberlist> bert;
};

TEST_CASE("a shard frees the entries that have moved, a few at a time") {
    LargeShard large;
    const std::size_t kept = LargeShard::entries - large.add_bert().size();
    std::size_t last_size = large.shard->size();
    std::size_t largest_step = 0;
    const auto is_swept = [&] {
        largest_step = std::max(largest_step, last_size - large.shard->size());
        last_size = large.shard->size();
        return last_size == kept;
    };
    CHECK(large.network.run_until(is_swept, 1min));
    CHECK(largest_step <= 1'000);
}

TEST_CASE("a shard hides a key that has moved back before the sweep has reached it") {
    LargeShard large;
    const std::vector<std::string> moved = large.add_bert();
    large.bert->start_leave(5s, [](std::error_code) {});
    REQUIRE(large.network.run_until([&] { return large.anna.member_count() == 1; }, 1min));
    REQUIRE(large.shard->size() > LargeShard::entries - moved.size());
    const auto has_value = [&](const std::string& key) { return !large.shard->get(large.anna, key).empty(); };
    CHECK(std::ranges::none_of(moved, has_value));

    large.shard->put(large.anna, moved.back(), "new");
    large.network.run_for(1min);
    CHECK(large.shard->get(large.anna, moved.back()) == "new");
    CHECK(large.shard->size() == LargeShard::entries - moved.size() + 1);
}

TEST_CASE("a shard stores no write for a key that another member owns") {
    LargeShard large;
    const std::string key = large.add_bert().front();
    large.shard->put(large.anna, key, "late");
    CHECK(large.shard->get(large.anna, key).empty());
}

}  // namespace
}  // namespace memberlist::sharded_cache_test
