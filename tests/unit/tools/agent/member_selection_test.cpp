#include "agent/commands/member_selection.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

MemberSelection select(const Json& arguments) {
    return MemberSelection::parse(arguments, {"alive", "suspect"}).value();
}

}  // namespace

TEST_CASE("members are selected by name, pattern and state", "[tools]") {
    CHECK(select(Json::object()).wants("web-1", "alive"));
    CHECK(select({{"name", "web-1"}}).wants("web-1", "alive"));
    CHECK_FALSE(select({{"name", "web-*"}}).wants("web-1", "alive"));
    CHECK(select({{"name", "hex:ff80"}}).wants("\xff\x80", "alive"));
    CHECK(select({{"glob", "web-*"}}).wants("web-1", "alive"));
    CHECK(select({{"glob", "web-[0-9]?"}}).wants("web-10", "alive"));
    CHECK_FALSE(select({{"glob", "web"}}).wants("web-1", "alive"));
    CHECK(select({{"state", "suspect"}}).wants("web-1", "suspect"));
    CHECK_FALSE(select({{"glob", "*"}, {"state", "suspect"}}).wants("web-1", "alive"));
}

TEST_CASE("an unknown state and an endless pattern are refused", "[tools]") {
    const auto why_not = [](const Json& arguments) {
        return MemberSelection::parse(arguments, {"alive", "suspect", "unreachable"}).error().message();
    };
    CHECK(why_not({{"state", "dead"}}) == "argument 'state': 'dead' must be alive, suspect or unreachable");
    CHECK(why_not({{"glob", std::string(513, '*')}}) == "argument 'glob' must have at most 512 bytes");
}

}  // namespace memberlist::agent
