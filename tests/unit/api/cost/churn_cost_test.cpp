// What the programs in tests/bench measure as time, as counts that must not grow with the cluster.
#include <algorithm>
#include <asio/io_context.hpp>
#include <cstdlib>
#include <new>

#include "base/name_index.hpp"
#include "bench/churn.hpp"
#include "memberlist/asio.hpp"
#include "memberlist/memberlist.hpp"
#include "support/catch.hpp"

using namespace memberlist;

namespace {

struct Allocated {
    std::size_t blocks = 0;
    std::size_t bytes = 0;
};

thread_local Allocated allocated_so_far;

void* counted_block(std::size_t size) noexcept {
    ++allocated_so_far.blocks;
    allocated_so_far.bytes += size;
    return std::malloc(size);
}

template <class Work>
Allocated allocated_by(const Work& work) {
    const Allocated before = allocated_so_far;
    work();
    return {allocated_so_far.blocks - before.blocks, allocated_so_far.bytes - before.bytes};
}

// A node that has learned of its members by gossip. It runs no periodic work to speak of.
class ChurningNode {
public:
    explicit ChurningNode(std::size_t members)
        : churn_(*gossip_, members), node_(Memberlist::create_on(context_.get_executor(), config()).value()) {
        for (std::size_t i = 0; i < members; ++i) {
            churn_.join(i);
            context_.poll();
        }
        REQUIRE(node_.member_count() == members + 1);
    }
    ChurningNode(const ChurningNode&) = delete;
    ChurningNode& operator=(const ChurningNode&) = delete;
    // NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
    ~ChurningNode() {
        node_.shutdown();
        context_.poll();
    }

    Members members() const { return node_.snapshot(); }

    // Returns the mean cost of a change while a reader holds the list from just before it.
    Allocated cost_of_a_change() {
        constexpr std::size_t changes = 2'000;
        const std::uint64_t events_before = node_.stats().events;
        const Allocated all = allocated_by([&] {
            for (std::size_t i = 0; i < changes; ++i) {
                const Members held = node_.snapshot();
                churn_.change();
                context_.poll();
            }
        });
        REQUIRE(node_.stats().events - events_before == changes);
        return {all.blocks / changes, all.bytes / changes};
    }

    Allocated cost_of_reading() const {
        const std::string name = bench::name_of(1);
        bool is_found = false;
        const Allocated all = allocated_by([&] {
            is_found = node_.snapshot().size() == node_.member_count() && node_.find_node(name).has_value();
        });
        REQUIRE(is_found);
        return all;
    }

private:
    Config config() const {
        Config config = Config::lan();
        config.name = "watcher";
        config.transport = gossip_;
        config.log = nullptr;
        config.probe_interval = std::chrono::hours(1);
        config.gossip_interval = config.push_pull_interval = config.heal_interval = Duration::zero();
        return config;
    }

    asio::io_context context_;
    std::shared_ptr<bench::Gossip> gossip_ = std::make_shared<bench::Gossip>();
    bench::Churn churn_;
    Memberlist node_;
};

}  // namespace

// These replace the operators of the whole program. Not inlined: GCC would pair malloc() or free()
// with delete or new and warn of a mismatch.
[[gnu::noinline]] void* operator new(std::size_t size) {
    if (void* const memory = counted_block(size)) return memory;
    throw std::bad_alloc();
}
[[gnu::noinline]] void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
    return counted_block(size);
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

TEST_CASE("a lookup by name compares one name and allocates nothing, however many members there are") {
    const std::uint32_t members = GENERATE(100U, 10'000U, 100'000U);
    std::vector<std::string> names;
    NameIndex index(HashKey{1, 2});
    index.reserve(members);
    for (std::uint32_t i = 0; i < members; ++i) index.insert(names.emplace_back(bench::name_of(i)), i);

    std::size_t compared = 0;
    std::size_t found = 0;
    const auto name_of = [&](std::uint32_t entry) -> std::string_view {
        ++compared;
        return names[entry];
    };
    const Allocated all = allocated_by([&] {
        for (std::uint32_t i = 0; i < members; ++i) found += index.find(names[i], name_of) == i ? 1U : 0U;
    });
    CHECK(found == members);
    CHECK(compared <= members + members / 1'000);  // a few hashes of 32 bits are equal
    CHECK(all.blocks == 0);
    CHECK(index.longest_search() < 100);
}

TEST_CASE("an owner's filter sees each member as it is, without an allocation for each") {
    const ChurningNode node(1'000);
    const Members members = node.members();
    std::size_t asked = 0;
    const Allocated all =
        allocated_by([&] { std::ignore = members.owner("key", [&](const Node&) { return ++asked == 0; }); });
    CHECK(asked == members.size());
    CHECK(all.blocks < 20);
    const auto differs = [&](const Node& shown) {
        return members.find(shown.name).value().meta != shown.meta;
    };
    CHECK_FALSE(members.owner("key", differs));
}

TEST_CASE("changing and reading the members costs no more allocations in a large cluster") {
    constexpr std::size_t many = 20'000;
    ChurningNode small(1'000);
    ChurningNode large(many);

    const Allocated change = large.cost_of_a_change();
    CHECK(change.blocks > 0);
    CHECK(change.blocks <= small.cost_of_a_change().blocks + 1);  // the means are rounded down
    // The root of the tree grows with the cluster, but stays far below a pointer for each member.
    CHECK(change.bytes < many * sizeof(std::shared_ptr<const Node>) / 10);

    CHECK(large.cost_of_reading().blocks == small.cost_of_reading().blocks);
    CHECK(large.cost_of_reading().bytes == small.cost_of_reading().bytes);
}
