// The count by which the Consul component learns that it must look at the servers again.
#include <utility>

#include "serf/core/member_table.hpp"
#include "support/catch.hpp"

namespace memberlist::serf {

TEST_CASE("each change of a server of Consul is counted, and none of another member") {
    const std::string role = GENERATE("consul", "node");
    const auto with_role = [](const std::string& any) {
        KnownMember member;
        member.name = "a";
        member.metadata = encode_tags({{"dc", "consul"}, {"role", any}});
        return member;
    };
    MemberTable table;
    std::uint64_t seen = table.server_changes();
    const auto has_grown = [&] {
        return std::exchange(seen, table.server_changes()) < table.server_changes();
    };
    const bool is_server = role == "consul";

    MemberRecord& record = table.add(with_role(role));
    CHECK(has_grown() == is_server);
    table.set_status(record, MemberStatus::leaving);
    CHECK(has_grown() == is_server);
    table.set_gone(record, MemberStatus::failed, TimePoint());
    CHECK(has_grown() == is_server);
    table.describe(record, with_role("web"));
    CHECK(has_grown() == is_server);
    table.describe(record, with_role(role));
    CHECK(has_grown() == is_server);
    table.erase("a");
    CHECK(has_grown() == is_server);
}

}  // namespace memberlist::serf
