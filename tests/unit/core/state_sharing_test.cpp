// Whom a round of sharing asks, and whom it waits for. The test plays the streams.
#include "core/sync/state_sharing.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::state_sharing_test {

struct Rounds {
    explicit Rounds(int peers = 4) {
        for (int i = 2; i < 2 + peers; ++i) s.alive("n" + std::to_string(i));
    }
    // Begins a round, and returns how many members it asks.
    std::size_t begin(std::size_t members_max = 64) {
        s.finished.clear();
        s.swim.share_state(OpId{++round}, s.now + 2s, members_max, s.effects);
        std::size_t asked = 0;
        for (const core::Effect& effect : s.effects.list()) {
            const auto* const stream = std::get_if<core::StartPushPull>(&effect);
            if (stream == nullptr) continue;
            CHECK(stream->deadline == s.now + 2s);
            REQUIRE(open.emplace(stream->name, *stream).second);
            ++asked;
        }
        s.collect();
        return asked;
    }
    void end(std::initializer_list<const char*> names, bool has_arrived = true) {
        for (const char* name : names) {
            s.end_leave_stream(open.at(name), has_arrived);
            open.erase(name);
        }
    }
    std::string result() const {
        if (s.finished.empty()) return "open";
        REQUIRE(s.finished.size() == 1);
        CHECK(s.finished[0].operation == OpId{round});
        const Reach reach = s.finished[0].reach;
        return std::to_string(reach.reached) + " of " + std::to_string(reach.reached + reach.missed);
    }

    SwimScript s;
    std::uint64_t round = 0;
    std::map<std::string, core::StartPushPull> open;
};

TEST_CASE_METHOD(Rounds, "a round waits for each member, but not for one that has missed its last stream") {
    CHECK(begin() == 4);
    end({"n2", "n3", "n4"});
    CHECK(result() == "open");
    end({"n5"}, false);
    CHECK(result() == "3 of 4");

    CHECK(begin() == 4);
    end({"n2", "n3", "n4"});
    CHECK(result() == "3 of 4");

    // The stream of the second round is still open, and does not count for the third.
    CHECK(begin() == 3);
    end({"n5", "n2", "n3", "n4"});
    CHECK(result() == "3 of 4");

    CHECK(begin() == 4);
    end({"n2", "n3", "n4"});
    CHECK(result() == "open");
}

TEST_CASE_METHOD(Rounds, "a round waits for late members until it has reached half of all") {
    begin();
    end({"n2", "n3", "n4", "n5"}, false);
    CHECK(result() == "0 of 4");
    begin();
    end({"n2"});
    CHECK(result() == "open");
    end({"n3"});
    CHECK(result() == "2 of 4");
}

TEST_CASE_METHOD(Rounds, "members that a round does not ask count as missed") {
    SECTION("a suspect") {
        s.suspect("n5", 1, "n2");
        CHECK(begin() == 3);
        end({"n2", "n3", "n4"});
        CHECK(result() == "3 of 4");
    }
    SECTION("beyond the limit") {
        CHECK(begin(2) == 2);
        s.swim.cancel(OpId{round}, make_error_code(Errc::timed_out), s.effects);
        s.collect();
        CHECK(result() == "0 of 4");
    }
    SECTION("after our leave") {
        s.swim.leave(s.now, OpId{99}, s.effects);
        s.collect();
        CHECK(begin() == 0);
        CHECK(result() == "0 of 4");
    }
}

}  // namespace memberlist::test::state_sharing_test
