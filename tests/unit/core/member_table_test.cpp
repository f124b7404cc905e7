#include "core/state/member_table.hpp"

#include <map>
#include <set>

#include "support/catch.hpp"
#include "support/described.hpp"

using namespace memberlist;
using namespace memberlist::core;
using test::described;
using namespace std::chrono_literals;

namespace {

MemberTable table_of(int members, Rng& rng) {
    MemberTable table;
    for (int i = 0; i < members; ++i) {
        table.set_state(table.insert(described("n" + std::to_string(i)), rng), NodeState::alive, TimePoint{});
    }
    return table;
}

constexpr auto everybody = [](const Member&) { return true; };

}  // namespace

TEST_CASE("members are found by name until they are removed, and their slots are used again") {
    Rng rng(1);
    MemberTable table = table_of(10, rng);
    const MemberId id = *table.find("n3");
    CHECK(table[id].name() == "n3");
    table.remove(id);
    CHECK_FALSE(table.find("n3"));
    CHECK(table.size() == 9);
    CHECK(table.insert(described("new"), rng) == id);
    CHECK(table[id].state == NodeState::dead);
    CHECK(table[id].incarnation == 0);
}

TEST_CASE("the memory of a burst of members is freed when they are gone") {
    Rng rng(1);
    MemberTable table = table_of(100'000, rng);
    for (int i = 100; i < 100'000; ++i) table.remove(*table.find("n" + std::to_string(i)));
    CHECK(table.by_name().places() < 20'000);
    for (int i = 0; i < 100; ++i)
        CHECK(table[*table.find("n" + std::to_string(i))].state == NodeState::alive);
    for (int i = 0; i < 200; ++i) table.insert(described("new" + std::to_string(i)), rng);
    CHECK(table.size() == 300);
    CHECK(table.slots() < 400);
}

TEST_CASE("a random pick finds the few eligible members of a large table in about one pass") {
    Rng rng(1);
    MemberTable table = table_of(20'000, rng);
    const std::set<std::string> wanted{"n77", "n9000", "n19999"};
    std::size_t looked_at = 0;
    std::vector<MemberId> picked;
    pick_random(
        table, table.live(), 5, rng,
        [&](const Member& member) { return ++looked_at, wanted.contains(std::string(member.name())); },
        picked);
    CHECK(picked.size() == wanted.size());
    CHECK(looked_at < 25'000);
}

TEST_CASE("the live count follows every change of state") {
    Rng rng(1);
    MemberTable table = table_of(3, rng);
    CHECK(table.live_count() == 3);
    table.set_state(*table.find("n0"), NodeState::suspect, TimePoint{});
    CHECK(table.live_count() == 3);
    table.set_state(*table.find("n0"), NodeState::dead, TimePoint{});
    table.set_state(*table.find("n1"), NodeState::left, TimePoint{});
    CHECK(table.live_count() == 1);
    CHECK(table.count(NodeState::dead) == 1);
    CHECK(table.count(NodeState::left) == 1);
    table.remove(*table.find("n2"));
    CHECK(table.live_count() == 0);
}

TEST_CASE("the member lists stay correct through random inserts, changes and removals") {
    Rng rng(3);
    MemberTable table;
    std::map<std::string, NodeState> expected;
    const auto names = [&](std::span<const MemberId> list) {
        std::set<std::string> found;
        for (const MemberId id : list) found.emplace(table[id].name());
        CHECK(found.size() == list.size());
        return found;
    };
    for (int step = 0; step < 5'000; ++step) {
        const std::string name = "n" + std::to_string(rng.below(100));
        const auto id = table.find(name);
        if (!id) {
            table.insert(described(name), rng);
            expected[name] = NodeState::dead;
        } else if (rng.below(4) == 0) {
            table.remove(*id);
            expected.erase(name);
        } else {
            expected[name] = static_cast<NodeState>(rng.below(4));
            table.set_state(*id, expected[name], TimePoint{});
        }
        if (rng.below(3) == 0 && !table.next_to_probe(rng)) table.start_round();
        std::set<std::string> live;
        std::set<std::string> live_and_dead;
        std::set<std::string> all;
        for (const auto& [member, state] : expected) {
            if (state == NodeState::alive || state == NodeState::suspect) live.insert(member);
            if (state != NodeState::left) live_and_dead.insert(member);
            all.insert(member);
        }
        REQUIRE(names(table.live()) == live);
        REQUIRE(names(table.live_and_dead()) == live_and_dead);
        REQUIRE(names(table.all()) == all);
        for (std::size_t i = 0; i < table.size(); ++i) REQUIRE(table[table.all()[i]].position == i);
    }
}

TEST_CASE("each live member has one turn per round, in an order that differs from round to round") {
    Rng rng(1);
    MemberTable table = table_of(20, rng);
    table.set_state(*table.find("n0"), NodeState::dead, TimePoint{});
    std::set<std::vector<MemberId>> orders;
    for (int round = 0; round < 10; ++round) {
        table.start_round();
        std::vector<MemberId> order;
        while (const auto id = table.next_to_probe(rng)) order.push_back(*id);
        CHECK(order.size() == 19);
        CHECK(std::set(order.begin(), order.end()).size() == 19);
        orders.insert(order);
    }
    CHECK(orders.size() == 10);
}

TEST_CASE("a member that dies and returns does not get a second turn in the same round") {
    Rng rng(1);
    MemberTable table = table_of(5, rng);
    table.start_round();
    for (int turns = 0; turns < 5; ++turns) {
        const auto id = table.next_to_probe(rng);
        REQUIRE(id);
        table.set_state(*id, NodeState::dead, TimePoint{});
        table.set_state(*id, NodeState::alive, TimePoint{});
    }
    CHECK_FALSE(table.next_to_probe(rng));
}

TEST_CASE("a new member joins the probe round at a random point, so that newcomers do not delay others") {
    int turns = 0;
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
        Rng rng(seed);
        MemberTable table = table_of(10, rng);
        table.start_round();
        for (int i = 0; i < 5; ++i) table.next_to_probe(rng);
        const MemberId late = table.insert(described("late"), rng);
        table.set_state(late, NodeState::alive, TimePoint{});
        while (const auto id = table.next_to_probe(rng)) turns += *id == late ? 1 : 0;
    }
    CHECK(turns > 60);
    CHECK(turns < 140);
}

TEST_CASE("a random pick has no repeats, keeps to the filter, and differs from call to call") {
    Rng rng(9);
    MemberTable table = table_of(90, rng);
    std::set<std::set<MemberId>> picks;
    std::vector<MemberId> picked;
    for (int i = 0; i < 20; ++i) {
        pick_random(
            table, table.live(), 3, rng, [](const Member& m) { return m.name() != "n5"; }, picked);
        CHECK(picked.size() == 3);
        const std::set<MemberId> different(picked.begin(), picked.end());
        CHECK(different.size() == 3);
        CHECK_FALSE(different.contains(*table.find("n5")));
        picks.insert(different);
    }
    CHECK(picks.size() > 10);
}

TEST_CASE("a random pick from a small table never misses the only eligible member") {
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
        Rng rng(seed);
        MemberTable table = table_of(8, rng);
        std::vector<MemberId> picked;
        pick_random(
            table, table.live(), 3, rng, [](const Member& m) { return m.name() == "n2"; }, picked);
        REQUIRE(picked == std::vector{*table.find("n2")});
    }
}

TEST_CASE("a random pick never misses if one member in ten is eligible") {
    // Go draws three times per member of the table. Three draws in total would miss one time in
    // five here.
    int missed = 0;
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
        Rng rng(seed);
        MemberTable table = table_of(100, rng);
        std::vector<MemberId> picked;
        pick_random(
            table, table.live(), 1, rng, [](const Member& m) { return m.name().size() == 2; },
            picked);  // n0 to n9
        if (picked.empty()) ++missed;
    }
    CHECK(missed == 0);
}

TEST_CASE("a pick larger than the table takes everybody") {
    Rng rng(1);
    MemberTable table = table_of(3, rng);
    std::vector<MemberId> picked;
    pick_random(table, table.live(), 10, rng, everybody, picked);
    CHECK(picked.size() == 3);
    MemberTable empty;
    pick_random(empty, empty.live(), 3, rng, everybody, picked);
    CHECK(picked.empty());
}
