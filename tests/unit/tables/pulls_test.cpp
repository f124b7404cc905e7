// How Pulls shares our link among large maps.
#include "tables/pulls.hpp"

#include <utility>

#include "support/catch.hpp"

namespace memberlist::tables::pulls_test {
namespace {

using namespace std::chrono_literals;

struct Reader {
    void wish(const std::string& writer, std::size_t map_bytes) {
        pulls.add(now, writer,
                  {.source = writer,
                   .epoch = 7,
                   .version = 1,
                   .noticed_at = ++context.logical_time,
                   .map_bytes = map_bytes});
    }
    // The names of the members that are asked now, joined.
    std::string asked() {
        pulls.send_due(now);
        sends = std::exchange(context.out.sends, {});
        std::string names;
        for (const Outputs::Send& send : sends) names += send.member;
        return names;
    }

    TimePoint now{1h};
    Context context{"us", {}, {50ms, 1s, 1'500ms, 30s}, 1'000, Rng(1)};
    Replicas replicas{context};
    Pulls pulls{context, replicas};
    std::vector<Outputs::Send> sends;
};

TEST_CASE("large maps are pulled a megabyte at a time, the oldest wish first") {
    Reader reader;
    for (const char* writer : {"d", "c", "b", "a"}) reader.wish(writer, 600'000);
    REQUIRE(reader.asked() == "cd");
    REQUIRE(reader.asked().empty());
    SECTION("a small one does not wait, and is given up as soon as ever") {
        reader.wish("small", 1'000);
        REQUIRE(reader.asked() == "small");
        CHECK(reader.sends.front().timeout < 2s);
        reader.pulls.finish(reader.now, "small", {});
        CHECK_FALSE(reader.pulls.last_progress());
    }
    SECTION("an answer makes room, and is progress") {
        reader.pulls.finish(reader.now, "d", {});
        CHECK(reader.asked() == "b");
        CHECK(reader.pulls.last_progress() == reader.now);
    }
    SECTION("a failure makes room, and is none") {
        reader.pulls.finish(reader.now, "d", Errc::timed_out);
        CHECK(reader.asked() == "b");
        CHECK_FALSE(reader.pulls.last_progress());
    }
    SECTION("pulls that stall make room, and the next ones allow for their bytes") {
        REQUIRE(reader.pulls.next_deadline(reader.now) == reader.now + 2'700ms);
        reader.now += 2'700ms;
        REQUIRE(reader.asked() == "ab");
        CHECK(reader.sends.front().timeout > 38s);
        reader.wish("e", 600'000);
        CHECK(reader.pulls.next_deadline(reader.now) == reader.now + 2'700ms + 9'600ms);
    }
}

TEST_CASE("a holder's word about another epoch does not displace the writer's own") {
    Reader reader;
    const auto hear = [&](const char* source, std::uint64_t epoch, std::uint64_t version) {
        reader.pulls.add(reader.now, "w", {.source = source, .epoch = epoch, .version = version});
    };
    hear("a", 7, 5);
    SECTION("the writer has not spoken") {
        hear("c", 3, 9);
        CHECK(reader.asked() == "c");
    }
    SECTION("the writer has named the first epoch") {
        hear("w", 7, 5);
        hear("b", 7, 6);
        hear("c", 3, 9);
        CHECK(reader.asked() == "b");
    }
    SECTION("the writer restarts") {
        hear("w", 7, 5);
        hear("w", 8, 1);
        hear("c", 7, 9);
        CHECK(reader.asked() == "w");
    }
}

TEST_CASE("a named version is not lost in a pull without an epoch") {
    Reader reader;
    const auto hear = [&](const char* source, std::uint64_t epoch, std::uint64_t version) {
        return reader.pulls.add(reader.now, "w", {.source = source, .epoch = epoch, .version = version});
    };
    hear("w", 0, 0);
    SECTION("that pull takes the version over") {
        CHECK_FALSE(hear("a", 7, 5));
        REQUIRE(reader.asked() == "w");
        const auto wanted = reader.pulls.finish(reader.now, "w", Errc::timed_out);
        CHECK(wanted.at("w").version == 5);
        CHECK(wanted.at("w").answered_version == 5);
    }
    SECTION("the loss is reported if the writer has stalled, and another source has less") {
        REQUIRE(reader.asked() == "w");
        reader.now += 2s;
        CHECK_FALSE(hear("w", 0, 5));
        CHECK(hear("a", 7, 4));
    }
}

TEST_CASE("a change counts with its likely size, not with that of its map") {
    Reader reader;
    for (int key = 100; key < 200; ++key)
        REQUIRE(reader.replicas.write(std::to_string(key), std::string(83, 'v')));
    const std::uint64_t epoch = reader.replicas.position("us").epoch;
    const auto missing = [&](std::uint64_t of_epoch, std::uint64_t version, std::size_t map_bytes) {
        return reader.replicas.missing_bytes(
            {.writer = "us", .epoch = of_epoch, .version = version, .map_bytes = map_bytes});
    };
    CHECK(missing(epoch, 102, 10'000) == 200);
    CHECK(missing(epoch, 101, 60'000) == 50'000);
    CHECK(missing(epoch, UINT64_MAX, 10'000) == 10'000);
    CHECK(missing(epoch + 1, 101, 10'000) == 10'000);
}

}  // namespace
}  // namespace memberlist::tables::pulls_test
