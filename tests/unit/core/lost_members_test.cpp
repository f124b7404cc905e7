#include "core/state/lost_members.hpp"

#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::core;
using namespace std::chrono_literals;

namespace {

LostMember lost(const std::string& name, Duration since_start = 0s) {
    return {.name = name,
            .address = *SocketAddress::parse("10.0.0.1:7946"),
            .incarnation = 7,
            .lost = TimePoint(since_start),
            .has_answered = true};
}

LostMember unheard(const std::string& name) {
    LostMember member = lost(name);
    member.has_answered = false;
    return member;
}

constexpr TimePoint now{100s};

}  // namespace

TEST_CASE("a lost member is remembered until it is found again") {
    Rng rng(1);
    LostMembers members(10);
    for (const char* name : {"a", "b", "c"}) members.add(lost(name), rng);
    members.remove("a");
    members.remove("unknown");
    CHECK(members.size() == 2);
    CHECK(members.find("a") == nullptr);
    REQUIRE(members.find("c") != nullptr);
    CHECK(members.find("c")->name == "c");
    members.remove("c");
    CHECK(members.pick(now, rng)->name == "b");
}

TEST_CASE("a member lost twice is remembered once, with the time of the last loss") {
    Rng rng(1);
    LostMembers members(10);
    members.add(lost("a", 1s), rng);
    members.add(lost("a", 9s), rng);
    CHECK(members.size() == 1);
    members.remove_lost_before(TimePoint(5s));
    CHECK(members.size() == 1);
}

TEST_CASE("a member lost too long ago is forgotten") {
    Rng rng(1);
    LostMembers members(10);
    for (int i = 0; i < 10; ++i) members.add(lost("n" + std::to_string(i), i * 1s), rng);
    members.remove_lost_before(TimePoint(7s));
    CHECK(members.size() == 3);
    for (const char* name : {"n7", "n8", "n9"}) CHECK(members.find(name) != nullptr);
}

TEST_CASE("the list of lost members is bounded, and its limit may be zero") {
    Rng rng(1);
    LostMembers members(3);
    for (int i = 0; i < 100; ++i) members.add(lost("n" + std::to_string(i)), rng);
    CHECK(members.size() == 3);
    CHECK(members.find("n99") != nullptr);

    LostMembers none(0);
    none.add(lost("a"), rng);
    CHECK(none.size() == 0);
}

TEST_CASE("recently lost members are picked most often, however many were lost earlier") {
    Rng rng(1);
    LostMembers members(2'000);
    const Duration away = GENERATE(Duration(5s), Duration(2h));
    const Duration end = away + 1min;
    for (int i = 0; i < 1'000; ++i) members.add(lost("old" + std::to_string(i)), rng);
    for (int i = 0; i < 5; ++i) members.add(lost("new" + std::to_string(i), end - away), rng);
    int recent = 0;
    for (int i = 0; i < 400; ++i) {
        if (members.pick(TimePoint(end), rng)->name.starts_with("new")) ++recent;
    }
    CHECK(recent > 200);
    CHECK(recent < 280);  // older losses get a share
}

TEST_CASE("a lost member is forgotten when it leaves, but not because of an older leave") {
    Rng rng(1);
    LostMembers members(10);
    members.add(lost("a"), rng);
    members.remove_left("a", 6);
    CHECK(members.size() == 1);
    members.remove_left("a", 7);
    CHECK(members.size() == 0);
}

TEST_CASE("a member that was never heard is remembered, but never picked") {
    Rng rng(1);
    LostMembers members(10);
    members.add(unheard("a"), rng);
    CHECK(members.size() == 1);
    CHECK(members.answered() == 0);
    CHECK(members.pick(now, rng) == nullptr);
    members.add(lost("b"), rng);
    members.add(unheard("c"), rng);
    CHECK(members.due(now) == 1);
    for (int i = 0; i < 20; ++i) CHECK(members.pick(now, rng)->name == "b");
}

TEST_CASE("members that were never heard do not displace those that were") {
    Rng rng(1);
    LostMembers members(4);
    members.add(lost("a"), rng);
    members.add(lost("b"), rng);
    for (int i = 0; i < 100; ++i) members.add(unheard("x" + std::to_string(i)), rng);
    CHECK(members.size() == 4);
    CHECK(members.find("a") != nullptr);
    CHECK(members.find("b") != nullptr);
    for (const char* name : {"c", "d", "e"}) members.add(lost(name), rng);
    CHECK(members.answered() == 4);
    members.add(unheard("y"), rng);
    CHECK(members.find("y") == nullptr);
}

TEST_CASE("a member that was just tried is not picked before its time") {
    Rng rng(1);
    LostMembers members(4);
    members.add(lost("a"), rng);
    members.add(lost("b"), rng);
    members.pick(now, rng)->next_try = now + 10s;
    CHECK(members.due(now) == 1);
    members.pick(now, rng)->next_try = now + 20s;
    CHECK(members.pick(now + 9s, rng) == nullptr);
    CHECK(members.due(now + 10s) == 1);
    CHECK(members.due(now + 20s) == 2);
}

TEST_CASE("members stay findable by name while others come and go") {
    Rng rng(1);
    LostMembers members(20);
    for (int step = 0; step < 2'000; ++step) {
        const std::string name = "n" + std::to_string(rng.below(40));
        if (rng.below(3) == 0) {
            members.remove(name);
            CHECK(members.find(name) == nullptr);
        } else {
            const LostMember member = rng.below(2) == 0 ? lost(name) : unheard(name);
            const bool has_room =
                members.find(name) != nullptr || member.has_answered || members.answered() < 20;
            members.add(member, rng);
            REQUIRE((members.find(name) != nullptr) == has_room);
        }
        std::size_t found = 0;
        std::size_t heard = 0;
        for (int i = 0; i < 40; ++i) {
            const std::string known = "n" + std::to_string(i);
            const LostMember* member = members.find(known);
            if (member == nullptr) continue;
            REQUIRE(member->name == known);
            ++found;
            heard += member->has_answered ? 1 : 0;
        }
        REQUIRE(found == members.size());
        REQUIRE(heard == members.answered());
    }
}
