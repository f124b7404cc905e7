// A node's files while their disk stalls.
#include "serf/file_worker.hpp"

#include <atomic>
#include <future>

#include "serf/keyring_writer.hpp"
#include "serf/snapshot_writer.hpp"
#include "support/eventually.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::file_worker_test {

using Lines = std::vector<std::string>;

// Plays the node for a worker and a snapshot.
struct Disk {
    Disk() {
        const auto note = [this](const LogRecord& line) { log.emplace_back(line.message); };
        const auto resume = [this] {
            if (keys) keys->resume();
            snapshot.resume(next_part);
        };
        worker.use_thread({Logger(note, LogLevel::info), [this] { is_woken = true; },
                           [this](Duration) { ++timers; }, resume});
    }
    // Later writes wait behind this one.
    void stall() {
        gate = {};
        const auto write = [opening = gate.get_future().share()] {
            opening.wait();
            return Result<void>();
        };
        worker.start({"stalled", write, [](const Result<void>&) {}});
    }
    bool run_until(const std::function<bool()>& holds) {
        return test::eventually([&] {
            if (is_woken.exchange(false)) worker.collect();
            return holds();
        });
    }
    void fire() {
        REQUIRE(timers-- == 1);
        worker.on_timer({});
    }
    void overflow() {
        snapshot.append(std::string(SnapshotWriter::unwritten_bytes_max, '\n'));
        snapshot.append("clock: 5\n");
    }

    Lines log;
    int timers = 0;
    std::atomic<bool> is_woken = false;
    std::string state = "clock: 9\n";
    const SnapshotWriter::NextPart next_part = [this](std::string&) { return state; };
    SnapshotFolder folder;
    OpenSnapshot opened = open_snapshot(folder.path(), false).value();
    FileWorker worker;
    std::optional<KeyringWriter> keys;
    SnapshotWriter snapshot{opened, worker, Logger(), Metrics(), [] { return TimePoint(); }};
    std::promise<void> gate;  // last, so that its end releases the worker
};

TEST_CASE("lines wait for a stalled disk, with one warning, and then follow in their order") {
    Disk disk;
    disk.stall();
    for (const char* line : {"clock: 1\n", "clock: 2\n", "clock: 3\n"}) disk.snapshot.append(line);
    CHECK(disk.log.empty());
    for (int second = 0; second < 30; ++second) disk.fire();
    REQUIRE(disk.log.size() == 1);
    CHECK_THAT(disk.log[0], Catch::Contains("{file} has stalled"));
    CHECK(disk.folder.read().empty());
    CHECK_FALSE(disk.snapshot.next_step());

    disk.gate.set_value();
    REQUIRE(disk.run_until([&] { return disk.log.size() == 2; }));
    CHECK(disk.folder.read() == "event-clock: 0\nclock: 1\nclock: 2\nclock: 3\n");
    disk.fire();
    CHECK(disk.timers == 0);
}

TEST_CASE("once the disk has caught up, the node waits for its writes again") {
    Disk disk;
    disk.stall();
    disk.gate.set_value();
    const auto ended = std::make_shared<int>(0);
    int started = 0;
    // A busy machine may make some of them late.
    CHECK(disk.run_until([&] {
        if (*ended < started) return false;
        disk.worker.start({"quick", [] { return Result<void>(); }, [ended](const auto&) { ++*ended; }});
        return *ended == ++started;
    }));
}

TEST_CASE("a node does not wait for a long row of writes that are each just in time") {
    Disk disk;
    const auto slow_write = [closed = disk.gate.get_future().share()] {
        closed.wait_for(5ms);
        return Result<void>();
    };
    int awaited = 0;
    for (int i = 0; i < 150; ++i) disk.worker.start({"slow", slow_write, [&](const auto&) { ++awaited; }});
    CHECK(awaited < 150);
}

TEST_CASE("a snapshot whose lines were dropped in a stall is rewritten, at the latest when the node stops") {
    Disk disk;
    disk.stall();
    disk.overflow();
    disk.gate.set_value();
    const auto is_whole = [&] { return disk.folder.read() == "event-clock: 0\nclock: 9\n"; };
    SECTION("the node goes on") { CHECK(disk.run_until(is_whole)); }
    SECTION("it stops") {
        disk.worker.stop();
        disk.snapshot.complete(disk.next_part);
        CHECK(is_whole());
    }
}

TEST_CASE("nothing is lost that comes while a snapshot's compaction stalls") {
    Disk disk;
    disk.snapshot.append(std::string(200'000, '\n'));
    REQUIRE(disk.run_until(
        [&] { return disk.snapshot.next_step() || disk.folder.read().ends_with("clock: 9\n"); }));
    disk.stall();
    disk.snapshot.step(disk.next_part);
    const bool overflows = GENERATE(false, true);
    if (overflows) disk.overflow();
    disk.state = "clock: 10\n";
    disk.snapshot.append(disk.state);
    disk.gate.set_value();
    disk.worker.stop();
    disk.snapshot.complete(disk.next_part);
    CHECK(disk.folder.read().size() < 100);
    CHECK(disk.folder.read().ends_with("clock: 10\n"));
}

TEST_CASE("changes of keys are confirmed once they are saved, and only so many wait") {
    Disk disk;
    std::size_t confirmed = 0;
    std::size_t refused = 0;
    disk.keys.emplace(disk.folder.path("keys"), Keyring::create(Bytes(16, 0)).value(), disk.worker,
                      [&](const SaveKeys&, const Result<void>& saved) { ++(saved ? confirmed : refused); });
    disk.stall();
    for (std::size_t i = 0; i < KeyringWriter::waiting_max + 3; ++i) disk.keys->save({});
    CHECK(confirmed == 0);
    CHECK(refused == 2);
    disk.gate.set_value();
    CHECK(disk.run_until([&] { return confirmed == KeyringWriter::waiting_max + 1; }));
    CHECK_THAT(disk.folder.read("keys"), Catch::Contains("AAAAAAAA"));
}

#ifdef __linux__
std::atomic<bool> is_disk_stalled = false;
thread_local int syncs_of_thread = 0;

// Replaces the system's function in this program.
extern "C" int fsync(int descriptor) {  // NOLINT(readability-inconsistent-declaration-parameter-name)
    ++syncs_of_thread;
    test::eventually([] { return !is_disk_stalled; });
    return ::fdatasync(descriptor);
}

TEST_CASE("a node answers while its keyring file stalls, and stops only when its files are whole",
          "[loopback]") {
    const SnapshotFolder folder;
    std::atomic<bool> has_warned = false;
    Config config = Config::lan();
    config.node = test::quick_config("a");
    config.node.secret_key = Bytes(16, 1);
    config.node.log = [&](const LogRecord& line) {
        if (line.message.find("has stalled") != std::string_view::npos) has_warned = true;
    };
    config.snapshot = folder.path();
    config.keyring_file = folder.path("keys");
    Serf node = Serf::create(config).value();
    Memberlist list = node.memberlist();
    is_disk_stalled = true;

    for (const Bytes& key : {Bytes(16, 2), Bytes(16, 3)})
        CHECK(node.install_key(key).error().code == Errc::no_response);
    CHECK(test::eventually([&] { return has_warned.load(); }));
    for (int i = 0; i < 3; ++i) {
        REQUIRE(node.user_event("deploy", {}));
        CHECK(list.ping(list.local_node()));
    }
    const auto end_stall = [](std::error_code) { is_disk_stalled = false; };
    const auto are_whole = [&] {
        return folder.read("keys").find("AwMDAwMD") != std::string::npos &&
               parse_snapshot(folder.read(), false).clocks.event_clock == 3;
    };
    SECTION("the stall ends while the node runs") {
        end_stall({});
        CHECK(test::eventually(are_whole));
    }
    SECTION("it ends while the node stops") {
        list.start_timer(1h, end_stall);
        node.shutdown();
        CHECK(are_whole());
    }
}

TEST_CASE("in the test network, no other thread writes a node's files") {
    const SnapshotFolder folder;
    Network network;
    Config config = named("a");
    config.node.secret_key = Bytes(16, 1);
    config.keyring_file = folder.path("keys");
    Serf node = create(network, config).serf;
    syncs_of_thread = 0;
    CHECK(node.install_key(Bytes(16, 2)).value().answers == 1);
    CHECK(syncs_of_thread == 2);  // the file and its folder
}
#endif

}  // namespace memberlist::serf::file_worker_test
