// Table::set() changes blocks in place. No snapshot may ever see that, whichever thread reads it.
#include <deque>
#include <map>
#include <thread>

#include "base/rng.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::test::table_writes_test {

using Model = std::map<std::string, std::string>;

Model content_of(const TableSnapshot& snapshot) {
    Model content;
    for (TableEntry& entry : snapshot.entries()) content[entry.key] = std::move(entry.value);
    return content;
}

Config writer() {
    Config config = Config::lan();
    config.name = "writer";
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.log = nullptr;
    return config;
}

// Writes or erases a random key. Values change their length, and the table grows and then shrinks.
void write_at_random(Table& table, Model& model, Rng& rng, bool grows) {
    const std::string key = "key " + std::to_string(rng.below(600));
    if (rng.below(10) < (grows ? 8U : 2U)) {
        const std::size_t length = rng.below(200) == 0 ? 5'000 : rng.below(3) * 20;
        model[key] = std::string(length, static_cast<char>('a' + rng.below(26)));
        table.set(key, model[key]).value();
    } else {
        model.erase(key);
        table.erase(key).value();
    }
}

TEST_CASE("after random writes, each snapshot has what a model had at its time, and a replica has it all") {
    const std::uint64_t writes_per_snapshot = GENERATE(3U, 40U, 1'000U);
    Rng rng(writes_per_snapshot);
    testing::Network network;
    Config config = writer();
    Memberlist node = network.create(config).value();
    config.name = "reader";
    Memberlist reader = network.create(config).value();
    REQUIRE(reader.join({"writer"}));
    Table table = node.table("t");
    Table replica = reader.table("t");
    Model model;
    std::deque<std::pair<TableSnapshot, Model>> kept;
    const std::size_t writes = writes_per_snapshot == 3 ? 900 : 6'000;
    for (std::size_t i = 0; i < writes; ++i) {
        write_at_random(table, model, rng, i < writes / 2);
        if (i % 100 == 0) network.run_for(std::chrono::milliseconds(50));
        if (rng.below(writes_per_snapshot) == 0) kept.emplace_back(table.snapshot(), model);
    }
    kept.emplace_back(table.snapshot(), model);
    for (const auto& [snapshot, expected] : kept) {
        REQUIRE((content_of(snapshot) == expected));
        REQUIRE(snapshot.size() == expected.size());
    }
    for (const auto& [key, value] : model) REQUIRE(kept.back().first.find("writer", key) == value);
    REQUIRE(replica.sync(std::chrono::minutes(1)));
    CHECK((content_of(replica.snapshot()) == model));
}

TEST_CASE("a snapshot that another thread reads does not change while the table is written") {
    Memberlist node = Memberlist::create(writer()).value();
    Table table = node.table("t");
    std::atomic<bool> is_over = false;
    std::atomic<std::size_t> snapshots = 0;
    std::size_t changed = 0;
    std::thread reader([&] {
        for (; !is_over; ++snapshots) {
            const TableSnapshot snapshot = table.snapshot();
            const std::vector<TableEntry> first = snapshot.entries();
            std::this_thread::yield();
            changed += snapshot.entries() != first;
        }
    });
    Rng rng(1);
    Model model;
    for (std::size_t i = 0; i < 10'000 || snapshots < 50; ++i) write_at_random(table, model, rng, true);
    is_over = true;
    reader.join();
    CHECK(changed == 0);
    CHECK((content_of(table.snapshot()) == model));
}

}  // namespace memberlist::test::table_writes_test
