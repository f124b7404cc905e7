// Watchers of tables that are slow, or many.
#include "api/tables/table_watchers.hpp"

#include "api/running_node.hpp"
#include "support/catch.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::table_watchers_test {
namespace {

using namespace std::chrono_literals;

// n0 has 1,000 entries of n1. Its watcher needs 20 s for them.
struct SlowWatcher {
    SlowWatcher() {
        for (int i = 0; i < 1'000; ++i) writer.set(std::to_string(i), "old").value();
        REQUIRE(reader.sync(5s));
        watch = reader.watch([this](const TableChange& change) {
            seen.push_back(change.key);
            auto& engine = dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(nodes[0]).engine());
            engine.world().spend(engine.host(), 20ms);
        });
    }
    // A node that is still spending virtual time would never get to its shutdown.
    ~SlowWatcher() {
        watch = {};
        network.run_for(1s);
    }
    SlowWatcher(const SlowWatcher&) = delete;
    SlowWatcher& operator=(const SlowWatcher&) = delete;

    OpId start_sync() {
        return reader.start_sync(2min, [this](std::error_code error) { ends.push_back(error); });
    }

    std::vector<std::string> seen;
    std::vector<std::error_code> ends;
    testing::Network network;
    std::vector<Memberlist> nodes = cluster(network, 3);
    Table reader = nodes[0].table("t");
    Table writer = nodes[1].table("t");
    TableWatch watch;
};

TEST_CASE_METHOD(SlowWatcher, "a slow watcher holds up neither pings nor replication", "[watchers]") {
    REQUIRE(writer.set("new", "x"));
    REQUIRE(reader.set("ours", "x"));
    network.run_for(2s);
    CHECK(reader.snapshot().find("n1", "new"));
    CHECK(writer.snapshot().find("n0", "ours"));
    CHECK(seen.size() < 200);
    CHECK_FALSE(network.run_until([&] { return nodes[2].member_count() < 3; }, 20s));
    REQUIRE(seen.size() == 1'002);
    CHECK(std::is_sorted(seen.begin(), seen.begin() + 1'000));
}

TEST_CASE_METHOD(SlowWatcher, "a sync ends after the watchers, even if they never catch up", "[watchers]") {
    REQUIRE(writer.set("new", "x"));
    start_sync();
    for (int i = 0; i < 6'000 && ends.empty(); ++i) {
        writer.set(std::to_string(i % 200), std::to_string(i)).value();
        network.run_for(10ms);
    }
    CHECK(ends == std::vector{make_error_code(Errc::ok)});
    CHECK(std::ranges::count(seen, "new") == 1);
}

TEST_CASE_METHOD(SlowWatcher, "a sync that waits for a watcher times out, and says why", "[watchers]") {
    const TimePoint began = network.now();
    const auto synced = reader.sync(3s);
    REQUIRE_FALSE(synced);
    CHECK(synced.error().code == Errc::timed_out);
    CHECK(synced.error().message().find("watchers") != std::string::npos);
    CHECK(network.now() - began < 4s);
}

TEST_CASE_METHOD(SlowWatcher, "a sync that waits for a watcher can be ended", "[watchers]") {
    const OpId id = start_sync();
    network.run_for(3s);
    REQUIRE(ends.empty());
    std::error_code expected = Errc::ok;
    SECTION("by the end of the watch") { watch = {}; }
    SECTION("by canceling it") {
        nodes[0].cancel(id);
        expected = Errc::operation_canceled;
    }
    SECTION("by closing the table") {
        reader.close();
        expected = Errc::shutting_down;
    }
    SECTION("by a shutdown") {
        nodes[0].shutdown();
        expected = Errc::shutting_down;
    }
    network.run_for(1s);
    CHECK(ends == std::vector{expected});
}

TEST_CASE_METHOD(SlowWatcher, "closing a table destroys a handler that still waits for its turn",
                 "[watchers]") {
    const auto held = std::make_shared<int>();
    const TableWatch second = reader.watch([held](const TableChange&) {});
    network.run_for(1s);
    reader.close();
    network.run_for(1s);
    CHECK(held.use_count() == 1);
}

TEST_CASE_METHOD(SlowWatcher, "watchers yield to other work even if the clock stands still", "[watchers]") {
    int calls = 0;
    int calls_before_work = 0;
    net::Engine& engine = api::RunningNode::of(nodes[1]).engine();
    const TableWatch quick = writer.watch([&](const TableChange&) {
        if (++calls == 1) engine.post([&](std::error_code) { calls_before_work = calls; });
    });
    CHECK(calls == 1'000);
    CHECK(calls_before_work <= 256);
}

TEST_CASE("the calls of each watch add up to its part of the snapshot", "[watchers]") {
    testing::Network network;
    auto nodes = cluster(network, 3);
    Table table = nodes[0].table("t");
    using Copy = std::map<std::pair<std::string, std::string>, std::string>;
    std::map<std::pair<std::string, bool>, Copy> copies;
    const auto keep_in = [](Copy& copy) {
        return [&copy](const TableChange& change) {
            const std::pair place(change.member, change.key);
            if (change.value) {
                REQUIRE(std::exchange(copy[place], *change.value) != *change.value);
            } else {
                REQUIRE(copy.erase(place) == 1);
            }
        };
    };
    std::vector<TableWatch> watches;
    for (const char* key : {"1", "", "12", "123", "7", "x"}) {
        watches.push_back(table.watch(key, keep_in(copies[{key, false}])));
        watches.push_back(table.watch_prefix(key, keep_in(copies[{key, true}])));
        for (std::size_t i = 0; i < 1'000; ++i) {
            Table writer = nodes[1 + i % 2].table("t");
            const std::string name = std::to_string(i / 2);
            const std::size_t value = i + watches.size();
            (value % 5 == 0 ? writer.erase(name) : writer.set(name, std::to_string(value))).value();
        }
        REQUIRE(table.sync(10s));
    }
    REQUIRE(nodes[1].leave(5s));
    network.run_for(5s);
    const TableSnapshot last = table.snapshot();
    for (const auto& [watched, copy] : copies) {
        std::vector<TableEntry> entries;
        for (const auto& [place, value] : copy) entries.push_back({place.first, place.second, value});
        CHECK(entries ==
              (watched.second ? last.entries_with_prefix(watched.first) : last.entries(watched.first)));
    }
}

struct ManyWatchers {
    std::shared_ptr<api::TableWatcher> add(std::string_view key) {
        auto watcher = std::make_shared<api::TableWatcher>(key, false, [](const TableChange&) {});
        watchers.add(watcher);
        return watcher;
    }
    int steps_for_a_change() {
        Bytes record;
        const std::string value = std::to_string(++version);
        tables::Record changed;
        changed.key = "busy";
        changed.version = version;
        changed.value = value;
        tables::append_record(changed, record);
        const auto view = std::make_shared<tables::View>();
        view->maps.push_back(
            std::make_shared<tables::WriterMap>(tables::WriterMap("n", 1).with(record, version)));
        int steps = 0;
        while (steps < 100'000 && watchers.step(view)) ++steps;
        return steps;
    }

    api::TableWatchers watchers;
    std::uint64_t version = 0;
};

TEST_CASE_METHOD(ManyWatchers, "watches of unchanged keys take no steps", "[watchers]") {
    add("busy");
    steps_for_a_change();
    const int alone = steps_for_a_change();
    for (int i = 0; i < 1'000; ++i) add(std::to_string(i));
    steps_for_a_change();
    CHECK(steps_for_a_change() == alone);
}

TEST_CASE_METHOD(ManyWatchers, "watches that have ended are forgotten", "[watchers]") {
    const auto lasting = add("a");
    std::vector<std::weak_ptr<api::TableWatcher>> ended;
    for (int i = 0; i < 100; ++i) {
        const auto brief = add("b");
        steps_for_a_change();
        brief->release();
        ended.push_back(brief);
    }
    CHECK(std::ranges::count_if(ended, [](const auto& watcher) { return !watcher.expired(); }) < 5);
    lasting->release();
    steps_for_a_change();
    CHECK(watchers.is_empty());
}

}  // namespace
}  // namespace memberlist::test::table_watchers_test
