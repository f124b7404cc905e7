#include "serf/snapshot_keeper.hpp"

#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::snapshot_keeper_test {

// A snapshot that names one member, and is so large that it is rewritten.
struct Keeping {
    explicit Keeping(bool rejoins_after_leave = false)
        : f(config_of(rejoins_after_leave)),
          opened(open()),
          keeper(
              opened, worker, Logger(), [this] { return f.now; },
              [this](Duration) {
                  if (std::exchange(lacks_memory, false)) throw std::bad_alloc();
                  ++timers;
              }) {
        f.core->remember(opened.content);
    }

    static CoreConfig config_of(bool rejoins_after_leave) {
        CoreConfig config;
        config.rejoins_after_leave = rejoins_after_leave;
        return config;
    }
    OpenSnapshot open() const {
        folder.write("alive: old 10.0.0.9:7946\n" + std::string(200'000, ' ') + '\n');
        return open_snapshot(folder.path(), false).value();
    }
    void fire(std::error_code error = {}) {
        --timers;
        keeper.on_timer(error,
                        [this](std::string& last) { return SnapshotKeeper::next_part(*f.core, last); });
    }

    SnapshotFolder folder;
    Fixture f;
    int timers = 0;
    bool lacks_memory = false;
    OpenSnapshot opened;
    FileWorker worker;
    SnapshotKeeper keeper;
};

TEST_CASE("a snapshot is rewritten with one timer at a time, and keeps the members of the last run") {
    Keeping k;
    k.keeper.append("clock: 1\n");
    k.keeper.append("clock: 2\n");
    CHECK(k.timers == 1);
    for (int i = 0; i < 10 && k.timers > 0; ++i) k.fire();
    CHECK(k.timers == 0);
    CHECK(k.folder.read().size() < 1'000);
    CHECK(parse_snapshot(k.folder.read(), false).nodes.contains("old"));
}

TEST_CASE("lines that may wait are written by the next timer, or with a line that may not") {
    Keeping k;
    k.keeper.append("clock: 1\n");
    while (k.timers > 0) k.fire();
    k.keeper.append("alive: a 10.0.0.1:1\n", true);
    k.keeper.append("alive: b 10.0.0.2:1\n", true);
    CHECK_FALSE(parse_snapshot(k.folder.read(), false).nodes.contains("a"));
    REQUIRE(k.timers == 1);
    SECTION("the timer") {
        k.fire();
        CHECK(k.folder.read().ends_with("alive: a 10.0.0.1:1\nalive: b 10.0.0.2:1\n"));
    }
    SECTION("a clock") {
        k.keeper.append("event-clock: 7\n");
        CHECK(k.folder.read().ends_with("alive: b 10.0.0.2:1\nevent-clock: 7\n"));
    }
}

TEST_CASE("if there is no memory for the snapshot's timer, the next line asks again") {
    Keeping k;
    k.lacks_memory = true;
    CHECK_THROWS_AS(k.keeper.append("clock: 1\n"), std::bad_alloc);
    k.keeper.append("clock: 2\n");
    REQUIRE(k.timers == 1);
    k.fire(Errc::limit_exceeded);
    CHECK(k.timers == 0);
    k.keeper.append("clock: 3\n");
    CHECK(k.timers == 1);
}

TEST_CASE("a leave gives up the members of the last run, unless the node rejoins after a leave") {
    for (const bool rejoins : {false, true}) {
        Keeping k(rejoins);
        k.f.core->leave(k.f.now);
        k.keeper.append("leave\n");
        CHECK(k.f.core->has_given_up("old") != rejoins);
        for (int i = 0; i < 10 && k.timers > 0; ++i) k.fire();
        CHECK(k.folder.read().size() < 1'000);
        CHECK(k.folder.read().ends_with("\nleave\n"));
    }
}

}  // namespace memberlist::serf::snapshot_keeper_test
