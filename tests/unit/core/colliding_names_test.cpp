// Names that share one bucket of a standard table must not slow down any table of ours.
#include "support/colliding_names.hpp"
#include "core/state/broadcast_queue.hpp"
#include "core/state/lost_members.hpp"
#include "core/state/member_table.hpp"
#include "support/catch.hpp"
#include "support/described.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

constexpr std::size_t names_sent = 4'096;
constexpr std::size_t bucket_max = 12;  // of a table with buckets
constexpr HashKey key{1, 2};

}  // namespace

TEST_CASE("colliding names are spread over the member table", "[core][hash]") {
    Rng rng(1);
    core::MemberTable members(key);
    for (const auto& name : colliding_names(names_sent)) members.insert(described(name), rng);
    CHECK(members.by_name().size() == names_sent);
    CHECK(members.by_name().longest_search() < 40);
}

TEST_CASE("colliding names are spread over the lost members", "[core][hash]") {
    Rng rng(1);
    core::LostMembers lost(names_sent, key);
    for (const auto& name : colliding_names(names_sent)) lost.add({.name = name, .address = {}}, rng);
    CHECK(lost.by_name().size() == names_sent);
    CHECK(largest_bucket(lost.by_name()) < bucket_max);
}

TEST_CASE("colliding names are spread over the broadcast queue", "[core][hash]") {
    core::BroadcastQueue queue({names_sent}, key);
    for (const auto& name : colliding_names(names_sent)) queue.add(TimePoint{}, name, as_bytes("news"));
    CHECK(queue.by_name().size() == names_sent);
    CHECK(queue.by_name().longest_search() < 40);
}

TEST_CASE("the key of the hash changes nothing that a node does", "[core][hash]") {
    const auto run = [](const HashKey& hash_key) {
        core::SwimConfig config;
        config.hash_key = hash_key;
        SwimScript s(config);
        for (int i = 2; i < 60; ++i) s.alive("n" + std::to_string(i));
        s.dead("n7", 1, "n8");
        s.suspect("n9", 1, "n8");
        s.run_for(60s);
        std::vector<std::pair<SocketAddress, Bytes>> sent;
        for (const Sent& message : s.sent) sent.emplace_back(message.to, *message.bytes);
        return sent;
    };
    const auto sent = run({1, 2});
    CHECK(sent.size() > 500);
    CHECK(sent == run({3, 4}));
}
