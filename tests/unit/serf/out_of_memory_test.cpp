// Every allocation fails once, and the node must go on.
#include "support/failing_allocations.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist;
using namespace memberlist::serf;
using memberlist::test::Allocations;
using memberlist::test::fail_each_allocation;

namespace {

std::string long_name(std::size_t number) {
    return "a name too long to be stored in place " + std::to_string(number);
}

void check_lists(const MemberTable& members) {
    for (const auto kind :
         {MemberKind::alive, MemberKind::leaving, MemberKind::left, MemberKind::failed, MemberKind::lost}) {
        const auto& list = members.list(kind);
        for (std::size_t i = 0; i < list.size(); ++i) REQUIRE(list[i]->position == i);
    }
}

}  // namespace

TEST_CASE("members are found in their lists, wherever memory runs out") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        Fixture f;
        for (std::size_t i = 0; i < 9; ++i) allocations.suffice_for([&] { f.join_and_answer(long_name(i)); });
        for (std::size_t i = 0; i < 9; i += 2) allocations.suffice_for([&] { f.lose(long_name(i)); });
        for (std::size_t i = 0; i < 9; i += 3) allocations.suffice_for([&] { f.join(long_name(i)); });
        check_lists(f.core->context().members);
    });
    CHECK(failures > 50);
}

TEST_CASE("a state that came when memory was short does not hold up the next one") {
    Fixture theirs;
    for (std::size_t i = 0; i < 9; ++i) theirs.join(long_name(i));
    theirs.leave_intent(700, long_name(1));
    const Bytes state = theirs.core->state();
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        Fixture f;
        allocations.suffice_for([&] { f.core->merge_state(f.now, state, OldEvents::report); });
        f.core->merge_state(f.now, state, OldEvents::report);
        f.pass(1s);
        REQUIRE(f.core->context().clock.now() >= 700);
        REQUIRE(f.core->next_deadline() > f.now);
    });
    CHECK(failures > 0);
}
