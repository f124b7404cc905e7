// Serf::find_members(), and reading tags from metadata.
#include "serf/core/codec.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::find_members_test {

using Names = std::vector<std::string>;

Names names_of(const std::vector<Member>& members) {
    Names names;
    for (const Member& member : members) names.push_back(member.name);
    return names;
}

TEST_CASE("a filter sees what members() lists, and chooses among those") {
    Network network;
    std::vector<TestNode> nodes = cluster(network, 4);
    for (const std::size_t web : {1U, 3U})
        REQUIRE(nodes.at(web).serf.set_tags({{"role", "web"}, {"zone", ""}}));
    REQUIRE(nodes[3].serf.leave());
    network.run_for(5s);
    const Serf& node = nodes[0].serf;

    CHECK(names_of(node.find_members([](const MemberView& any) { return any.tag("role") == "web"; })) ==
          Names{"n1", "n3"});
    CHECK(names_of(node.find_members([](const MemberView& any) { return !any.tag("zone"); })) ==
          Names{"n0", "n2"});
    CHECK(names_of(node.find_members(
              [](const MemberView& any) { return any.status == MemberStatus::left; })) == Names{"n3"});
    // With the node's lock, this filter would never return.
    const auto agrees = [&](const MemberView& any) {
        return node.find_member(any.name)->address == any.address;
    };
    const std::vector<Member> all = node.find_members(nullptr);
    CHECK(names_of(all) == Names{"n0", "n1", "n2", "n3"});
    for (const Member& member : all) CHECK(member == node.find_member(member.name));
    CHECK(node.find_members(agrees) == all);
}

TEST_CASE("a filter sees each member once, in order, however many pieces the list takes") {
    Network network;
    const Serf node = create(network, named("a")).serf;
    std::vector<Memberlist> others;
    Names expected{"a"};
    for (const std::size_t size : {63U, 64U, 65U}) {
        while (expected.size() < size) {
            ::memberlist::Config config =
                named(expected.emplace_back("b" + std::to_string(100 + others.size()))).node;
            config.delegate_version = config.delegate_version_min = config.delegate_version_max = 5;
            REQUIRE(others.emplace_back(network.create(config).value()).join({"a"}));
        }
        Names seen;
        const auto found = node.find_members([&](const MemberView& any) {
            seen.emplace_back(any.name);
            return any.name == expected.back();
        });
        CHECK(seen == expected);
        CHECK(names_of(found) == Names{expected.back()});
    }
}

TEST_CASE("one tag has the value that decoding all tags gives it") {
    struct Row {
        std::string what;
        Bytes metadata;
        Tags tags;
    };
    const Tags usual{{"", "nameless"}, {"a", ""}, {"role", std::string(300, 'x')}};
    const std::vector<Row> rows{
        {"usual tags", encode_tags(usual), usual},
        {"no tags", encode_tags({}), {}},
        {"a plain node", to_bytes(as_bytes("web")), {{"role", "web"}}},
        {"a plain node without metadata", {}, {{"role", ""}}},
        {"a name twice", {0xff, 0x82, 0xa1, 'a', 0xa1, '1', 0xa1, 'a', 0xa1, '2'}, {{"a", "2"}}},
        {"nil as a value", {0xff, 0x81, 0xa1, 'a', 0xc0}, {{"a", ""}}},
        {"a number after a good tag", {0xff, 0x82, 0xa1, 'a', 0xa1, '1', 0xa1, 'b', 0x07}, {}},
        {"cut short", {0xff, 0x82, 0xa1, 'a', 0xa1, '1', 0xa1, 'b', 0xa5, 'x'}, {}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.what);
        CHECK(decode_tags(row.metadata) == row.tags);
        for (const std::string name : {"", "a", "b", "role"}) {
            CAPTURE(name);
            const auto found = row.tags.find(name);
            const auto expected =
                found == row.tags.end() ? std::nullopt : std::optional<std::string_view>(found->second);
            CHECK(find_tag(row.metadata, name) == expected);
        }
    }
}

}  // namespace memberlist::serf::find_members_test
