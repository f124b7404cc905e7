// What Replicas and Partners keep current, so that a comparison need not visit every member.
#include "support/catch.hpp"
#include "tables/partners.hpp"
#include "tables/replicas.hpp"

namespace memberlist::tables::comparing_test {

using namespace std::chrono_literals;

Context context() { return {"us", {}, {50ms, 1s, 1'500ms, 30s}, 1'000, Rng(1)}; }

TEST_CASE("digests that were kept current equal those that are computed at the end") {
    const auto digests_after_changes = [](bool compares_between) {
        Context shared = context();
        Replicas replicas(shared);
        const auto step = [&] { return compares_between ? replicas.compare() : Bytes(); };
        step();
        REQUIRE(replicas.write("key", "value"));
        for (const char* const writer : {"a", "b", "c"}) {
            step();
            replicas.accept({}, {Section::snapshot, writer, static_cast<std::uint64_t>(*writer), 1},
                            {writer, {}});
        }
        replicas.on_gone({}, "a");
        REQUIRE(replicas.end_epoch("b", 'b'));
        return replicas.compare();
    };
    CHECK(digests_after_changes(true) == digests_after_changes(false));
}

TEST_CASE("a member that goes while it is asked makes room for asking another") {
    Context shared = context();
    Partners partners(shared);
    for (int i = 0; i < 40; ++i) partners.add(FromTheStart{}, std::to_string(i));
    const TimePoint now(1s);
    const std::vector<Poll> polls{{.begun = ++shared.logical_time, .skips_from = now + 2s}};
    const auto asked = partners.take_due(now, polls);
    REQUIRE(partners.take_due(now, polls).empty());
    for (const Partners::Compare& compare : asked) partners.remove(compare.member);
    CHECK(partners.take_due(now, polls).size() == 16);
}

}  // namespace memberlist::tables::comparing_test
