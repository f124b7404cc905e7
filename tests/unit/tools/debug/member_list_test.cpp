#include "debug/member_list.hpp"

#include "support/catch.hpp"
#include "support/hex.hpp"

namespace memberlist::tools {
namespace {

using Catch::Matchers::Contains;

const Bytes ip{10, 0, 0, 7};
const Bytes versions{1, 5, 2, 3, 4, 3};

wire::PushNodeState node(std::string_view name, std::int64_t state = 0, BytesView meta = {}) {
    return {.name = name,
            .address = BytesView(ip),
            .port = 7946,
            .meta = meta,
            .incarnation = 9,
            .state = state,
            .versions = BytesView(versions)};
}

TEST_CASE("members are listed by name, in columns, and counted by state", "[tools][members]") {
    const wire::PushPull state{
        .join = false, .nodes = {node("b", 2), node("a-long-name"), node("c", 3)}, .user_state = {}};
    const auto lines = member_table(state, false);
    REQUIRE(lines.size() == 5);
    CHECK(lines[0] == "NAME         ADDRESS        STATE  INCARNATION  PROTOCOL  META");
    CHECK(lines[1] == "a-long-name  10.0.0.7:7946  alive  9            2 (1-5)   -");
    CHECK(lines[2] == "b            10.0.0.7:7946  dead   9            2 (1-5)   -");
    CHECK(lines[4] == "3 members: 1 alive, 1 dead, 1 left");
    CHECK_THAT(member_table(state, true)[2], Contains("\x1b[31mdead\x1b[0m   9"));
}

TEST_CASE("hostile entries in a member list are escaped and cannot break its layout", "[tools][members]") {
    auto odd = node("\x1b[2J\n", 77, as_bytes("\x01\xff"));
    odd.address = BytesView(versions).first(3);
    odd.versions = BytesView(versions).first(2);
    const wire::PushPull state{.join = false, .nodes = {odd}, .user_state = {}};
    CHECK(member_table(state, false)[1] ==
          R"("\x1b[2J\x0a"  010502   77     9            -         "\x01\xff")");
    const auto lines = member_lines(state);
    REQUIRE(lines.size() == 1);
    CHECK_THAT(lines[0], Contains(R"("name":"\u001b[2J\n","address":"010502","state":"77")") &&
                             Contains(R"("protocol":null,"delegate":null)") &&
                             Contains(R"("meta_hex":"01ff")"));
}

}  // namespace
}  // namespace memberlist::tools
