#include "serf/snapshot_writer.hpp"

#include <sys/stat.h>

#include "support/catch.hpp"
#include "unit/serf/full_disk.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::snapshot_writer_test {

namespace fs = std::filesystem;
using Lines = std::vector<std::string>;
using Addresses = std::map<std::string, std::string>;

struct Writing {
    explicit Writing(const std::string& path)
        : opened(open_snapshot(path, false).value()),
          writer(opened, worker,
                 Logger([this](const LogRecord& line) { log.emplace_back(line.message); }, LogLevel::info),
                 Metrics(), [this] { return now; }) {}

    // Takes the steps of the next minute. A new snapshot consists of `state`.
    void run(const std::string& state) {
        const TimePoint end = now + std::chrono::minutes(1);
        for (auto pause = writer.next_step(); pause && now < end; pause = writer.next_step()) {
            now += *pause;
            writer.step([&](std::string&) { return state; });
        }
    }

    TimePoint now{};
    Lines log;
    OpenSnapshot opened;
    FileWorker worker;
    SnapshotWriter writer;
};

std::string filler(std::size_t bytes = 200'000) { return std::string(bytes, ' ') + '\n'; }

TEST_CASE("a snapshot reads the same as editors save it") {
    using namespace std::string_literals;
    for (const std::string& text : {
             "alive: a b 10.0.0.1:1\r\nalive: c 10.0.0.2:1\r\nnot-alive: c\r\nevent-clock: 7\r\n"s,
             "\xef\xbb\xbf"s + "alive: a b 10.0.0.1:1\nevent-clock: 7\n",
             "\n  alive: a b 10.0.0.1:1 \n\n\tevent-clock: 7\t\n"s,
             "event-clock: 7\nalive: a b 10.0.0.1:1"s,
             "alive: c 10.0.0.2:1\r\nleave\r\nalive: a b 10.0.0.1:1\r\nevent-clock: 7"s,
             "event-clock: 7\n\0\0\0alive: a b 10.0.0.1:1\n\0\0"s,
         }) {
        INFO(text);
        const Snapshot snapshot = parse_snapshot(text, false);
        CHECK(snapshot.nodes == Addresses{{"a b", "10.0.0.1:1"}});
        CHECK(snapshot.clocks.event_clock == 7);
        CHECK(snapshot.unknown_lines == 0);
    }
}

TEST_CASE("wherever a snapshot's last line is cut, it changes nothing and leaves nothing foreign") {
    const std::string whole = "alive: a 10.0.0.1:7946\nclock: 120\nevent-clock: 120\n";
    const SnapshotFolder folder;
    for (const std::string line : {"alive: a 10.0.0.1:7946", "event-clock: 121", "not-alive: bb", "leave",
                                   "# failed: b 10.0.0.2:7", "# answered: b"}) {
        for (std::size_t size = 1; size < line.size(); ++size) {
            INFO(line.substr(0, size));
            folder.write(whole + line.substr(0, size));
            Writing(folder.path()).writer.append("query-clock: 3\n");
            const Snapshot snapshot = parse_snapshot(folder.read(), false);
            CHECK(snapshot.nodes == Addresses{{"a", "10.0.0.1:7946"}});
            CHECK(snapshot.failed.empty());
            CHECK(snapshot.clocks == SnapshotClocks{120, 120, 3});
            CHECK(snapshot.unknown_lines == 0);
        }
    }
}

TEST_CASE("a snapshot's last member is kept without a line break, with a warning") {
    const SnapshotFolder folder;
    folder.write("alive: a 10.0.0.1:7946");
    Writing writing(folder.path());
    writing.writer.append("clock: 1\n");
    CHECK(folder.read() == "alive: a 10.0.0.1:7946\nevent-clock: 0\nclock: 1\n");
    CHECK(writing.log == Lines{"the last line of the snapshot has no line break, and may be incomplete"});
}

TEST_CASE("a file that is not a snapshot is not used and stays as it is") {
    const SnapshotFolder folder;
    for (const std::string text : {R"(["AAECAwQFBgcICQoLDA0ODw=="])", "# keys\nAAECAwQFBgcICQoLDA0ODw==\n"}) {
        folder.write(text);
        CHECK_FALSE(open_snapshot(folder.path(), false).value().file.is_open());
        CHECK(open_snapshot(folder.path(), false).value().why_unused ==
              "the snapshot '" + folder.path() +
                  "' holds other data and is not a snapshot; choose another file");
        CHECK(folder.read() == text);
    }
    folder.write(std::string("\xff\xfel\0e\0", 6));
    CHECK(open_snapshot(folder.path(), false).value().why_unused.ends_with("is in UTF-16; save it as UTF-8"));
}

TEST_CASE("a pipe, a device or an oversized file is refused as a snapshot") {
    const SnapshotFolder folder;
    const auto refusal = [](const std::string& path) { return open_snapshot(path, false).error().message(); };
    REQUIRE(::mkfifo(folder.path("pipe").c_str(), 0600) == 0);
    CHECK(refusal(folder.path("pipe")).ends_with("is a pipe, must be a regular file"));
    CHECK(refusal("/dev/zero").ends_with("is a device, must be a regular file"));
    folder.write("");
    fs::resize_file(folder.path(), SnapshotFile::bytes_max + 1);
    CHECK(refusal(folder.path()).ends_with("it has 134217729 bytes, must have at most 134217728"));
    CHECK(refusal("/nowhere/snapshot") ==
          "cannot open the snapshot '/nowhere/snapshot': No such file or directory");
    CHECK_FALSE(open_snapshot("/dev/null", false).value().file.is_open());
}

TEST_CASE("foreign lines in a snapshot survive its rewriting") {
    const SnapshotFolder folder;
    folder.write("a note\n# a comment\nclock: 1\nclock: x\n" + filler() + "the last note");
    Writing writing(folder.path());
    writing.run("clock: 2\n");
    CHECK(folder.read() == "a note\n# a comment\nthe last note\nevent-clock: 0\nclock: 2\n");
}

TEST_CASE("a snapshot is rewritten in parts when it has doubled, and keeps what is appended meanwhile") {
    const SnapshotFolder folder;
    Writing writing(folder.path());
    writing.writer.append("clock: 1\n");
    CHECK_FALSE(writing.writer.next_step());
    writing.writer.append(filler());
    const auto next_part = [](std::string& last) {
        last = last.empty() ? "a" : "";
        return last.empty() ? filler() : "clock: 2\n";
    };
    writing.writer.step(next_part);
    writing.writer.append("clock: 3\n");
    CHECK((folder.read() == "event-clock: 0\nclock: 1\n" + filler() + "clock: 3\n"));
    writing.writer.step(next_part);
    writing.writer.append("clock: 4\n");
    CHECK((folder.read() == "event-clock: 0\nclock: 2\nclock: 3\n" + filler() + "clock: 4\n"));
    CHECK_FALSE(writing.writer.next_step());
}

TEST_CASE("a rewritten snapshot keeps its links and its mode, and leaves no other file") {
    const SnapshotFolder folder;
    folder.write(filler(), "real");
    const auto mode = fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_read;
    fs::permissions(folder.path("real"), mode);
    SECTION("a symbolic link") { fs::create_symlink("real", folder.path()); }
    SECTION("a hard link, written in place") { fs::create_hard_link(folder.path("real"), folder.path()); }
    Writing writing(folder.path());
    writing.run("clock: 2\n");
    writing.writer.append("clock: 3\n");
    CHECK(folder.read("real") == "event-clock: 0\nclock: 2\nclock: 3\n");
    CHECK(fs::equivalent(folder.path(), folder.path("real")));
    CHECK(fs::status(folder.path()).permissions() == mode);
    CHECK(folder.files() == 2);
}

TEST_CASE("lines that did not fit onto the disk are written once there is room") {
    const SnapshotFolder folder;
    folder.write("event-clock: 1\nalive: cut 10.0");
    std::optional<FullDisk> full(std::in_place, 5);
    Writing writing(folder.path());
    writing.writer.append("alive: a 10.0.0.1:1\n");
    writing.writer.append("event-clock: 2\n");
    writing.run("");
    full.reset();
    CHECK(folder.read() == "event-clock: 1\n");
    writing.run("");
    CHECK(folder.read() == "event-clock: 1\nalive: a 10.0.0.1:1\nevent-clock: 2\n");
    CHECK(writing.log == Lines{"the last line of the snapshot was cut off, and is ignored",
                               "the snapshot is incomplete: {error}", "the snapshot is complete again"});
}

TEST_CASE("lines that did not fit onto the disk get a last chance when the node stops") {
    const SnapshotFolder folder;
    {
        Writing writing(folder.path());
        const FullDisk full(0);
        writing.writer.append("leave\n");
    }
    CHECK(folder.read() == "event-clock: 0\nleave\n");
}

TEST_CASE("a write that has failed late is repeated after a pause, not at once") {
    const SnapshotFolder folder;
    Writing writing(folder.path());
    {
        const FullDisk full(0);
        writing.writer.append("clock: 1\n");
    }
    writing.writer.resume([](std::string&) { return std::string(); });
    CHECK(folder.read().empty());
    CHECK(writing.writer.next_step() > Duration::zero());
}

TEST_CASE("after a long time on a full disk, the snapshot is rewritten") {
    const SnapshotFolder folder;
    folder.write("event-clock: 1\n");
    Writing writing(folder.path());
    {
        const FullDisk full(20);
        for (int i = 0; i < 3; ++i) writing.writer.append(filler(SnapshotWriter::unwritten_bytes_max));
        writing.run("event-clock: 9\n");
    }
    CHECK(folder.read() == "event-clock: 1\n");
    CHECK(folder.files() == 1);
    writing.run("event-clock: 9\n");
    CHECK(folder.read() == "event-clock: 0\nevent-clock: 9\n");
    CHECK(writing.log.size() == 2);
}

}  // namespace memberlist::serf::snapshot_writer_test
