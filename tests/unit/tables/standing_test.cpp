// need_of(), with the cases that also test the Go package.
#include "tables/standing.hpp"

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "support/catch.hpp"

namespace memberlist::tables {
namespace {

TimePoint at_second(int second) { return TimePoint(std::chrono::seconds(second)); }

TEST_CASE("a sync needs of a member what the cases of both languages say") {
    const std::map<std::string, Need> needs{
        {"nothing", Need::nothing}, {"answer", Need::its_answer}, {"waiting", Need::waiting}};
    const Poll poll{.begun = 10, .skips_from = at_second(100)};
    std::set<std::size_t> covered;
    std::ifstream cases(MEMBERLIST_SYNC_NEEDS);
    for (std::string line; std::getline(cases, line);) {
        if (line.empty() || line.starts_with('#')) continue;
        INFO(line);
        Evidence member;
        std::string standing;
        std::string need;
        int joined = 0;
        int until = 0;
        int now = 0;
        LogicalTime settled = 0;
        std::istringstream words(line);
        words >> standing >> joined >> member.answered >> member.failed >> until >> settled >> now >> need;
        REQUIRE_FALSE(words.fail());
        const std::map<std::string, Standing> standings{{"unknown", Unknown{}},
                                                        {"holder", Holder{}},
                                                        {"refusing", Refusing{}},
                                                        {"ignoring", Ignoring{}},
                                                        {"unnamed", Unnamed{at_second(until)}}};
        member.standing = standings.at(standing);
        member.arrival = JoinedAt{at_second(joined)};
        CHECK(need_of(member, poll, settled, at_second(now)) == needs.at(need));
        covered.insert(member.standing.index());
    }
    CHECK(covered.size() == std::variant_size_v<Standing>);
}

}  // namespace
}  // namespace memberlist::tables
