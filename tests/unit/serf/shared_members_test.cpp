// Serf::shared_members(), local_member() and Member::tag().
#include <atomic>
#include <thread>

#include "serf/member_sharing.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::shared_members_test {

static_assert(std::ranges::forward_range<SharedMembers>);

std::vector<Member> copies_of(const SharedMembers& members) { return {members.begin(), members.end()}; }

const Member* address_in(const SharedMembers& members, std::string_view name) {
    return &*std::ranges::find(members, name, &Member::name);
}

TEST_CASE("shared members follow each kind of change, and an earlier list stays as it was") {
    Network network;
    auto nodes = cluster(network, 4);
    const Serf node = nodes[0].serf;
    const SharedMembers before = node.shared_members();
    const std::vector<Member> expected = node.members();
    SECTION("new tags") { REQUIRE(nodes[1].serf.set_tags({{"role", "web"}})); }
    SECTION("a leave") { REQUIRE(nodes[1].serf.leave()); }
    SECTION("a failure") { nodes[1].serf.shutdown(); }
    SECTION("a join") { REQUIRE(nodes.emplace_back(create(network, named("m"))).serf.join({"n0"})); }
    SECTION("a member that is forgotten") {
        nodes[1].serf.shutdown();
        network.run_for(1min);
        REQUIRE(node.shared_members().size() == 4);
        REQUIRE(nodes[2].serf.remove_failed_node("n1", true));
    }
    network.run_for(1min);
    const SharedMembers after = node.shared_members();
    CHECK(copies_of(after) == node.members());
    CHECK(copies_of(after) != expected);
    CHECK(copies_of(before) == expected);
    CHECK(address_in(after, "n2") == address_in(before, "n2"));  // it was not decoded again
}

TEST_CASE("shared members outlive their node, and a list without one is empty") {
    SharedMembers members;
    CHECK(members.empty());
    CHECK(members.begin() == members.end());
    {
        Network network;
        members = create(network, named("a")).serf.shared_members();
    }
    REQUIRE(members.size() == 1);
    CHECK(members.begin()->name == "a");
}

KnownMember numbered(std::size_t number, std::size_t version = 0) {
    KnownMember member;
    member.name = std::to_string(1'000 + number);
    member.metadata = encode_tags({{"version", std::to_string(version)}});
    return member;
}

TEST_CASE("a shared list has each member once, in order, however many pieces it takes") {
    Mutex mutex;
    MemberTable table;
    MemberSharing sharing(mutex, table);
    for (std::size_t size = 1; size <= 130; ++size) {
        table.add(numbered(size));
        const auto list = sharing.list();
        REQUIRE(list->size() == size);
        for (std::size_t i = 0; i < size; ++i) REQUIRE((*list)[i]->name == numbered(i + 1).name);
        REQUIRE(sharing.list() == list);
    }
    table.erase(numbered(130).name);
    CHECK(sharing.list()->size() == 129);
}

TEST_CASE("a shared list is current, although other threads share and change the members all the time") {
    constexpr std::size_t members = 200;
    Mutex mutex;
    MemberTable table;
    MemberSharing sharing(mutex, table);
    for (std::size_t i = 0; i < members; ++i) table.add(numbered(i));
    std::atomic<bool> is_over = false;
    std::thread reader([&] {
        while (!is_over) sharing.list();
    });
    std::size_t outdated = 0;
    for (std::size_t version = 1; version <= 50; ++version) {
        for (std::size_t i = 0; i < 3 * members; ++i) {
            const KnownMember member = numbered(i % members, 3 * version + i / members);
            const std::lock_guard lock(mutex);
            if (i % 7 == 0) {
                table.erase(member.name);
                table.add(member);
            } else {
                table.describe(*table.find(member.name), member);
            }
        }
        const auto list = sharing.list();
        for (const auto& member : *list)
            outdated += member->tag("version") != std::to_string(3 * version + 2);
    }
    is_over = true;
    reader.join();
    CHECK(outdated == 0);
}

TEST_CASE("a member that changes while another thread decodes it is not kept in its old state") {
    Tags many;  // so that decoding takes long
    for (int i = 0; i < 200; ++i) many[std::to_string(i)];
    bool has_met_decoding = false;
    for (int tries = 0; tries < 1000 && !has_met_decoding; ++tries) {
        Mutex mutex;
        MemberTable table;
        MemberSharing sharing(mutex, table);
        const MemberRecord& first = table.add(numbered(0));
        sharing.list();
        const long owners = first.decoded.use_count();
        for (std::size_t i = 1; i < 64; ++i)
            table.add(
                {.name = numbered(i).name, .address = {}, .metadata = encode_tags(many), .versions = {}});
        MemberRecord& second = *table.find(numbered(1).name);
        std::thread reader([&] { sharing.list(); });
        // The reader shares the first member when it takes its copies of the others.
        for (bool is_changed = false; !is_changed; std::this_thread::yield()) {
            const std::lock_guard lock(mutex);
            has_met_decoding = second.decoded == nullptr;
            is_changed = !has_met_decoding || first.decoded.use_count() > owners;
            if (is_changed) table.describe(second, numbered(1, 7));
        }
        reader.join();
        REQUIRE(sharing.list()->at(1)->tag("version") == "7");
    }
}

TEST_CASE("the local member has this node's tags and status, also after it has stopped") {
    Network network;
    Config config = named("n1");
    config.tombstone_timeout = 1min;
    Serf node = create(network, config).serf;
    REQUIRE(node.set_tags({{"role", "web"}, {"zone", ""}}));
    const auto role = node.local_member().tag("role");
    CHECK(role == "web");
    CHECK(node.local_member().tag("zone") == "");
    CHECK(node.local_member().tag("none") == std::nullopt);
    CHECK(node.local_member() == node.find_member("n1"));
    REQUIRE(node.leave());
    network.run_for(5min);  // longer than a member that left is remembered
    node.shutdown();
    CHECK(node.local_member().status == MemberStatus::left);
}

}  // namespace memberlist::serf::shared_members_test
