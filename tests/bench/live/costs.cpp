// live_costs: driven by costs.py; see payloads.hpp. The tasks, and what an operation returns:
//
//   open    all members of a new virtual cluster open a table and set one entry. The payload is
//           their number. Returns the processor time per delivered entry, in nanoseconds
//   fill    holds a table with as many entries as the payload says. Returns their number
//   owner   as a guest in the pool of interop/rpc-peer, finds the owner of one more key among the
//           servers of Consul. Returns the number of allocations
#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <new>

#include "memberlist/table.hpp"
#include "memberlist/testing.hpp"
#include "payloads.hpp"
#include "serf/serf.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;
using bench::Setup;

constexpr Duration timeout = 60s;
constexpr Duration step = 100ms;
constexpr Duration gossip_of_joins = 30s;
constexpr std::size_t value_bytes = 32;

thread_local std::size_t allocations = 0;

void run_until_all(testing::Network& network, const auto& items, const auto& is_done) {
    for (Duration passed = 0s; !std::ranges::all_of(items, is_done); passed += step) {
        if (passed >= timeout) throw std::runtime_error("the members do not agree");
        network.run_for(step);
    }
}

std::size_t nanoseconds_per_entry(const Setup& setup, std::uint64_t seed) {
    const std::size_t count = std::stoul(setup.payload);
    testing::Network network(seed);
    std::vector<Memberlist> nodes;
    for (std::size_t i = 0; i < count; ++i) {
        Config config = Config::own_cluster("bench", setup.key);
        config.name = "web-" + std::to_string(i);
        config.log = nullptr;
        nodes.push_back(network.create(config).value());
    }
    for (std::size_t i = 1; i < count; ++i) nodes[i].join("web-0").value();
    run_until_all(network, nodes, [&](const Memberlist& node) { return node.member_count() == count; });
    network.run_for(gossip_of_joins);

    const std::clock_t began = std::clock();
    std::vector<Table> tables;
    for (Memberlist& node : nodes) {
        tables.push_back(node.table("services"));
        tables.back().set("web", "192.0.2.7:8080").value();
    }
    run_until_all(network, tables, [&](const Table& table) {
        return table.snapshot().size() == count && table.is_caught_up();
    });
    return static_cast<std::size_t>(std::clock() - began) * (std::nano::den / CLOCKS_PER_SEC) /
           (count * count);
}

void open_tables(const Setup& setup) {
    std::uint64_t seed = 0;
    bench::repeat_on_demand([&] { return nanoseconds_per_entry(setup, ++seed); });
}

void fill_table(const Setup& setup) {
    const std::size_t count = std::stoul(setup.payload);
    Config config = Config::lan();
    config.name = "writer";
    config.bind_host = setup.host;
    config.bind_port = setup.port;
    config.secret_key = setup.key;
    config.log_level = LogLevel::warn;
    Memberlist node = Memberlist::create(config).value();
    Table table = node.table("sessions", {.own_entries = count});
    for (std::size_t i = 0; i < count; ++i)
        table.set("session/" + std::to_string(i), std::string(value_bytes, 'v')).value();
    bench::repeat_on_demand([&] { return table.snapshot().size(); });
}

void find_owners(const Setup& setup) {
    serf::Config config = serf::Config::lan();
    config.node.name = "guest";
    config.node.bind_host = setup.host;
    config.node.bind_port = 0;
    config.node.secret_key = setup.key;
    config.node.log_level = LogLevel::warn;
    serf::Serf node = serf::Serf::create(config).value();
    node.join({setup.address()}, timeout).value();
    const Members members = node.memberlist().snapshot();
    if (members.size() != std::stoul(setup.payload) + 1) throw std::runtime_error("members are missing");

    const std::function<bool(const Node&)> is_server = [](const Node& member) {
        return as_text(member.meta).find("consul") != std::string_view::npos;
    };
    std::size_t keys = 0;
    bench::repeat_on_demand([&] {
        const std::string key = std::to_string(++keys);
        allocations = 0;
        const Node owner = members.owner(key, is_server).value();
        const std::size_t counted = allocations;
        const std::vector<Node> ranking = members.owners(key, members.size());
        const auto expected = std::ranges::find_if(ranking, is_server);
        if (expected == ranking.end() || expected->name != owner.name)
            throw std::runtime_error("wrong owner");
        return counted;
    });
}

}  // namespace

// Not inlined: GCC would pair malloc() or free() with delete or new and warn of a mismatch.
[[gnu::noinline]] void* operator new(std::size_t size) {
    ++allocations;
    if (void* const memory = std::malloc(size)) return memory;
    throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

int main(int argc, char** argv) try {
    const Setup setup = bench::parse_setup(argc, argv);
    if (setup.task == "open")
        open_tables(setup);
    else if (setup.task == "fill")
        fill_table(setup);
    else if (setup.task == "owner")
        find_owners(setup);
    else
        throw std::runtime_error("unknown task");
} catch (const std::exception& error) {
    std::cerr << "live_costs: " << error.what() << '\n';
    return 1;
}
