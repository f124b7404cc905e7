// node_under_churn [MEMBERS] [--check]: a node whose members keep changing, 50,000 by default, and
// two readers. No step of the node and no lookup may take long.
//
// The node is a real one on a transport that delivers the gossip of its peers. It runs on this
// thread, so that every step can be timed, including timers. With --check, it fails if, in every
// one of ten seconds, some step takes at least half as long as copying all members.
//
// At the end, a peer exchanges the state of all members with the node, and then half of the members
// die. The longest step of each is printed, but not judged.
#include <asio/io_context.hpp>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include "bench/churn.hpp"
#include "bench/stalls.hpp"
#include "bench/verdict.hpp"
#include "memberlist/asio.hpp"
#include "memberlist/memberlist.hpp"

using namespace memberlist;
using bench::Churn;
using bench::Gossip;
using bench::name_of;

namespace {

constexpr std::size_t usual_members = 50'000;
constexpr std::size_t packets_at_once = 8;
constexpr std::size_t bytes_at_once = 64 * 1024;  // of a stream, as from a socket
constexpr std::uint64_t turns_min = 100;

struct Second {
    bench::Operations steps;
    std::vector<bench::Operations> looks{2};
    std::uint64_t events = 0;

    double longest() const {
        return std::max(
            {steps.longest_milliseconds(), looks[0].longest_milliseconds(), looks[1].longest_milliseconds()});
    }
};

Second together(asio::io_context& context, const Memberlist& node, Churn& churn) {
    Second second;
    std::atomic<bool> is_over{false};
    std::atomic<std::uint64_t> seen{0};
    std::vector<std::thread> readers;
    for (bench::Operations& mine : second.looks) {
        readers.emplace_back([&] {
            while (!is_over) {
                seen += mine.time([&] {
                    const Members members = node.snapshot();
                    return members.size() + node.stats().alive +
                           (node.find_node(name_of(mine.count() % churn.members())) ? 1 : 0);
                });
            }
        });
    }
    const std::uint64_t before = node.stats().events;
    for (const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(1);
         std::chrono::steady_clock::now() < end;) {
        for (std::size_t i = 0; i < packets_at_once; ++i) churn.change();
        while (second.steps.time([&] { return context.poll_one(); }) > 0) continue;
    }
    is_over = true;
    for (std::thread& reader : readers) reader.join();
    second.events = node.stats().events - before;
    return second;
}

bool all_get_on(asio::io_context& context, const Memberlist& node, Churn& churn) {
    const double copy = bench::milliseconds_to_copy(node.snapshot());
    for (int round = 0; round < bench::rounds_max; ++round) {
        const Second second = together(context, node, churn);
        const std::uint64_t looks = second.looks[0].count() + second.looks[1].count();
        std::printf(
            "in one second: %llu events in %llu steps, longest %.3f ms; %llu lookups, longest of all %.3f "
            "ms; "
            "%.2f ms per copy of all members; the limit is %.3f ms\n",
            static_cast<unsigned long long>(second.events),
            static_cast<unsigned long long>(second.steps.count()), second.steps.longest_milliseconds(),
            static_cast<unsigned long long>(looks), second.longest(), copy,
            copy * bench::share_of_a_copy_of_members_max);
        if (second.events < turns_min || looks < turns_min) return false;
        if (second.longest() <= copy * bench::share_of_a_copy_of_members_max) return true;
    }
    return false;
}

bool exchange_states(asio::io_context& context, const Memberlist& node, Gossip& gossip, const Churn& churn,
                     std::chrono::seconds timeout) {
    const Bytes state = churn.state();
    const std::uint64_t merged_before = node.stats().states_merged;
    const auto is_over = [&] { return gossip.is_answered() && node.stats().states_merged > merged_before; };
    StreamPort stream = gossip.open_stream_to_node();
    bench::Operations steps;
    BytesView rest = state;
    for (const auto end = std::chrono::steady_clock::now() + timeout;
         !is_over() && std::chrono::steady_clock::now() < end;) {
        const BytesView piece = rest.first(std::min(rest.size(), bytes_at_once));
        if (!piece.empty()) stream.received(piece);
        rest = rest.subspan(piece.size());
        while (steps.time([&] { return context.poll_one(); }) > 0) continue;
    }
    stream.closed({});
    std::printf("push/pull of all members, in both directions: %llu steps, longest %.3f ms\n",
                static_cast<unsigned long long>(steps.count()), steps.longest_milliseconds());
    return is_over();
}

bool lose_half(asio::io_context& context, const Memberlist& node, Churn& churn) {
    const std::size_t half = churn.members() / 2;
    bench::Operations steps;
    for (std::size_t i = 0; i < half; ++i) {
        churn.kill(i);
        if (i % packets_at_once != 0 && i + 1 != half) continue;
        while (steps.time([&] { return context.poll_one(); }) > 0) continue;
    }
    std::printf("half of the members die: %llu steps, longest %.3f ms\n",
                static_cast<unsigned long long>(steps.count()), steps.longest_milliseconds());
    return node.member_count() <= churn.members() - half + 1;
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main(int argc, char** argv) {
    const bench::Verdict verdict(argc, argv);
    const std::size_t members =
        argc > (verdict.checks() ? 2 : 1) ? std::strtoul(argv[1], nullptr, 10) : usual_members;
    asio::io_context context;
    const auto gossip = std::make_shared<Gossip>();
    Config config = Config::lan();
    config.name = "watcher";
    config.transport = gossip;
    config.log = nullptr;
    config.limits.members_bytes = 32 * 1024 * 1024;  // for 100,000 members
    auto node = Memberlist::create_on(context.get_executor(), config);
    if (!node) return std::printf("%s\n", node.error().message().c_str()), 1;
    Churn churn(*gossip, members);
    for (std::size_t i = 0; i < members; ++i) {
        churn.join(i);
        context.poll();
    }
    if (node->member_count() != members + 1)
        return std::printf("the node lists only %zu members\n", node->member_count()), 1;
    const bool is_well = all_get_on(context, *node, churn);
    const bool is_answered =
        exchange_states(context, *node, *gossip, churn, std::chrono::seconds(verdict.checks() ? 30 : 300));
    const bool are_dead = lose_half(context, *node, churn);
    node->shutdown();
    context.poll();
    return verdict.exit_code(is_answered && are_dead, is_well);
}
