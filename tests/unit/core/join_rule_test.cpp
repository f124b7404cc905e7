// The rows of "Rejoining" in docs/guarantees.md.
#include "core/sync/join_rule.hpp"

#include "support/catch.hpp"

namespace memberlist::core::join_rule_test {
namespace {

using enum AddressOrigin;
using enum AttemptStage;
using enum JoinDecision;
using enum ClusterMatch;

struct Row {
    const char* what = "";
    AddressOrigin origin{};
    Findings found;
    OurSide us;
    AttemptStage stage{};
    JoinDecision decision{};
};

constexpr OurSide in_company{.has_peers = true, .heals = true};
constexpr OurSide by_itself{.heals = true};
constexpr OurSide lone_serf{};
constexpr OurSide serf_with_key{.trust = Trust::failed_members, .has_peers = true};
constexpr OurSide own_cluster{.trust = Trust::everywhere, .has_peers = true};
constexpr Findings lone_stranger{.verdict = foreign, .is_alone = true};
constexpr Findings some_of_ours{.verdict = ambiguous, .omits_failed = true};

TEST_CASE("an address is joined unasked exactly where the guide says so") {
    // clang-format off
    const std::vector<Row> rows{
        {"it lists our side", failed_member, {ours}, in_company, first_look, join},
        {"a seed lists our side", former_seed, {ours}, in_company, first_look, join},
        {"one former member", failed_member, {alone}, in_company, first_look, look_again},
        {"it is still alone", failed_member, {alone}, in_company, settled, join},
        {"one stranger at a seed", former_seed, lone_stranger, in_company, routine, look_again},
        {"it has not had its time", failed_seed, lone_stranger, in_company, settling, look_again},
        {"it has had its time", failed_seed, lone_stranger, in_company, settled, join},
        {"one stranger elsewhere", failed_member, lone_stranger, in_company, settled, stay_apart},
        {"strangers beside former members", failed_member, {ambiguous}, by_itself, settled, stay_apart},
        {"strangers at a seed", former_seed, {ambiguous}, in_company, settled, stay_apart},

        {"alone, and nobody is missing", former_seed, {foreign}, by_itself, routine, look_again},
        {"the same later", former_seed, {foreign}, by_itself, settled, join},
        {"alone only since the look", former_seed, {.verdict = foreign, .had_peers = true}, by_itself, settled, stay_apart},
        {"a missing member could follow", former_seed, {.verdict = foreign, .omits_failed = true}, by_itself, settled, stay_apart},
        {"that cluster has a former member", former_seed, some_of_ours, by_itself, settled, join},
        {"Serf needs one that failed", former_seed, some_of_ours, lone_serf, settled, stay_apart},
        {"and has one", former_seed, {.verdict = ambiguous, .lists_failed = true, .omits_failed = true}, lone_serf, settled, join},
        {"the missing member still gets gossip", former_seed, {.verdict = ambiguous, .omits_failed = true, .omits_recently_failed = true},
         by_itself, settled, stay_apart},

        {"both have restarted", alive_in_snapshot, {alone}, in_company, first_look, join},
        {"it has restarted later", failed_in_snapshot, {alone}, in_company, second_look, look_again},
        {"a member of the snapshot among strangers", failed_in_snapshot, {ambiguous}, lone_serf, first_look, join_in_doubt},
        {"but we have found our cluster", alive_in_snapshot, {ambiguous}, in_company, first_look, stay_apart},
        {"too early for the last resort", alive_in_snapshot, {foreign}, lone_serf, first_look, stay_apart},
        {"the last resort", alive_in_snapshot, {foreign}, lone_serf, second_look, join_as_last_resort},
        {"it is tried once", alive_in_snapshot, {foreign}, lone_serf, routine, stay_apart},
        {"not with seeds", alive_in_snapshot, {foreign}, {.has_seeds = true}, second_look, stay_apart},
        {"not for a failed member", failed_in_snapshot, {foreign}, lone_serf, second_look, stay_apart},

        {"Serf's key, a failed member", failed_member, {foreign}, serf_with_key, routine, join},
        {"another cluster has that key", failed_member, {foreign_with_peers}, serf_with_key, settled, stay_apart},
        {"our last seed is replaced, and has peers", failed_seed, {foreign_with_peers}, {.trust = Trust::failed_members}, settled, join},
        {"but we miss others", failed_seed, {.verdict = foreign_with_peers, .omits_failed = true}, by_itself, settled, stay_apart},
        {"a failed seed", failed_seed, {foreign}, serf_with_key, routine, join},
        {"it failed in our last run", failed_in_snapshot, {foreign}, serf_with_key, routine, join},
        {"a seed that left", former_seed, {foreign}, serf_with_key, routine, stay_apart},
        {"a member that may have left", alive_in_snapshot, {foreign}, serf_with_key, routine, stay_apart},
        {"our own key", former_seed, {foreign}, own_cluster, first_look, join},
        {"another key", failed_member, {refused}, own_cluster, settled, stay_apart},
        {"nobody", failed_member, {no_answer}, own_cluster, settled, stay_apart},
    };
    // clang-format on
    for (const Row& row : rows) {
        INFO(row.what);
        CHECK(decide_join(row.origin, row.found, row.us, row.stage) == row.decision);
    }
}

TEST_CASE("looks at a node that is settling do not postpone its time, and any other look ends the wait") {
    const TimePoint start{};
    Attempt attempt;
    attempt.on_look_over();
    CHECK(attempt.stage(start) == second_look);
    attempt.wait_until(start + settling_time);
    attempt.wait_until(start + 2 * settling_time);
    CHECK(attempt.stage(start) == settling);
    CHECK(attempt.stage(start + settling_time) == settled);
    attempt.on_look_over();
    CHECK(attempt.stage(start + settling_time) == routine);
}

}  // namespace
}  // namespace memberlist::core::join_rule_test
