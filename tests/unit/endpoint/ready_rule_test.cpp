// The cases of decide_ready().
#include "endpoint/join/ready_rule.hpp"

#include "support/catch.hpp"

namespace memberlist::endpoint::ready_rule_test {
namespace {

using namespace std::chrono_literals;

struct Case {
    const char* name;
    ReadyFacts facts;
    ReadyVerdict verdict;
};

TEST_CASE("a node is ready once it has a member list, or may found the cluster", "[ready]") {
    using enum SeedStatus;
    using enum ReadyVerdict;
    constexpr Duration probe_timeout = 1s;
    const Case cases[] = {
        {"nothing has happened yet", {}, not_joined},
        {"the seeds are down", {.seed_status = unanswered}, not_joined},
        {"a join has succeeded", {.seed_status = accepted, .members = 2}, ready},
        {"the seed that it joined has left since", {.seed_status = accepted}, ready},
        {"a seed has tried the others in vain", {.seed_status = founder}, ready},
        {"a member has joined it", {.seed_status = unanswered, .members = 2, .has_member_list = true}, ready},
        {"the member that joined it has left",
         {.seed_status = unanswered, .has_member_list = true},
         not_joined},
        {"a seed may yet refuse it",
         {.seed_status = doubted, .members = 5, .has_member_list = true},
         not_joined},

        {"gossip has named a member", {.seed_status = unanswered, .members = 2}, needs_member_list},
        {"gossip has named a member to a seed", {.seed_status = founder, .members = 2}, needs_member_list},

        {"another seed may still answer",
         {.seed_status = accepted, .members = 2, .open_seed = OpenSeed::any, .since_first_dial = 999ms},
         awaits_seeds},
        {"another seed seems to be down",
         {.seed_status = accepted, .members = 2, .open_seed = OpenSeed::any, .since_first_dial = 1s},
         ready},
        {"an unlisted seed has accepted the connection",
         {.seed_status = accepted, .open_seed = OpenSeed::connected_stranger, .since_first_dial = 3'999ms},
         awaits_seeds},
        {"that seed is too slow",
         {.seed_status = accepted, .open_seed = OpenSeed::connected_stranger, .since_first_dial = 4s},
         ready},
        {"a member has joined it while its seeds are looked up",
         {.members = 2, .has_member_list = true, .open_seed = OpenSeed::any},
         awaits_seeds},

        {"a seed has the wrong key", {.seed_status = founder, .rejections = {.refusals = 1}}, outvoted},
        {"the first seed has the wrong key",
         {.seed_status = founder, .rejections = {.refusals = 1, .are_we_first_seed = true}},
         outvoted},
        {"two of four seeds have it",
         {.seed_status = accepted, .members = 2, .rejections = {.refusals = 2}},
         outvoted},
        {"another seed has it",
         {.seed_status = accepted, .members = 2, .rejections = {.refusals = 1}},
         ready},

        {"a seed hangs up", {.seed_status = founder, .rejections = {.has_hang_up = true}}, may_not_found},
        {"a seed hangs up on the first one",
         {.seed_status = founder, .rejections = {.has_hang_up = true, .are_we_first_seed = true}},
         ready},
        {"one seed hangs up, and another accepts it",
         {.seed_status = accepted, .members = 2, .rejections = {.has_hang_up = true}},
         ready},
    };
    for (const Case& row : cases) {
        INFO(row.name);
        CHECK(decide_ready(row.facts, probe_timeout) == row.verdict);
    }
}

}  // namespace
}  // namespace memberlist::endpoint::ready_rule_test
