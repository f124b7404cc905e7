#include "sim/experiments/runs.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "core/state/broadcast_queue.hpp"
#include "core/sync/push_pull.hpp"
#include "wire/compound.hpp"
#include "wire/encode.hpp"

namespace memberlist::sim::scale {

namespace {

// An experiment waits up to this many times its limit (Run::bound) for the cluster to settle, to
// show how long the cluster really takes.
constexpr int patience = 5;

// Returns the cluster's size divided by `divisor`, but at least one.
std::size_t part(const LargeCluster& cluster, std::size_t divisor) {
    return std::max<std::size_t>(1, cluster.size() / divisor);
}

// Leaves the cluster undisturbed for long enough that each node makes one push/pull.
void stay_quiet(LargeCluster& cluster) {
    cluster.run_for(core::SwimConfig{}.push_pull_interval * core::push_pull_scale(cluster.size()));
}

void churn(LargeCluster& cluster) {
    constexpr std::size_t turns = 30;
    const auto names = cluster.some(part(cluster, 100));
    for (std::size_t turn = 0; turn < turns; ++turn) {
        const auto first = names.begin() + static_cast<std::ptrdiff_t>(turn * names.size() / turns);
        const auto last = names.begin() + static_cast<std::ptrdiff_t>((turn + 1) * names.size() / turns);
        cluster.restart({first, last});
        cluster.run_for(1s);
    }
}

void crash(LargeCluster& cluster) {
    for (const std::string& name : cluster.some(std::min<std::size_t>(100, part(cluster, 10))))
        cluster.cluster().kill(name);
}

void split_for(LargeCluster& cluster, Duration duration) {
    for (std::size_t i = 0; i < cluster.size(); i += 2)
        cluster.cluster().put_on_side(LargeCluster::name(i), 1);
    cluster.run_for(duration);
    cluster.cluster().heal();
}
void split(LargeCluster& cluster) { split_for(cluster, 1min); }
// After a long partition, a node redials only those lost members that have answered it before. So
// the nodes first get a minute to probe each other.
void split_for_long(LargeCluster& cluster) {
    cluster.run_for(1min);
    split_for(cluster, 10min);
}

void start(LargeCluster&) {}

void restart_all(LargeCluster& cluster) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < cluster.size(); ++i) names.push_back(LargeCluster::name(i));
    cluster.restart(names);
}

void replace(LargeCluster& cluster) {
    constexpr int minutes = 10;
    const auto names = cluster.some(minutes * part(cluster, 10));
    const Duration between = Duration(10min) / names.size();
    for (const std::string& name : names) {
        cluster.cluster().kill(name);
        cluster.replace(name);
        cluster.run_for(between);
    }
}

void restart_in_a_loop(LargeCluster& cluster) {
    const auto names = cluster.some(part(cluster, 5));
    for (int round = 0; round < 15; ++round) {
        if (round > 0) cluster.run_for(19s);
        cluster.restart(names);
    }
}

// Sends the node `listener` one packet in which `accuser` suspects each member in `accused`.
void accuse(Cluster& cluster, const std::string& accuser, std::span<const std::string> accused,
            const std::string& listener) {
    const core::MemberTable& members = cluster.state(accuser).members;
    std::vector<Bytes> messages;
    for (const std::string& name : accused) {
        const std::uint32_t incarnation = members[*members.find(name)].incarnation;
        wire::encode(wire::Suspect{.incarnation = incarnation, .node = name, .from = accuser},
                     messages.emplace_back());
    }
    const std::vector<BytesView> parts(messages.begin(), messages.end());
    Bytes packet;
    wire::encode_compound(parts, packet);
    cluster.inject(listener, cluster.address(accuser), packet);
}

constexpr int accuser_rounds = 6;

// For a minute, the last node accuses every other member once in ten seconds. Each packet of
// accusations goes to a different node.
void accuse_everybody(LargeCluster& cluster) {
    constexpr std::size_t per_packet = 20;
    const std::string accuser = LargeCluster::name(cluster.size() - 1);
    std::vector<std::string> others;
    for (std::size_t i = 0; i + 1 < cluster.size(); ++i) others.push_back(LargeCluster::name(i));
    std::size_t listener = 0;
    for (int round = 0; round < accuser_rounds; ++round) {
        if (round > 0) cluster.run_for(10s);
        for (std::size_t i = 0; i < others.size(); i += per_packet) {
            const auto accused = std::span(others).subspan(i, std::min(per_packet, others.size() - i));
            accuse(cluster.cluster(), accuser, accused, others[listener++ % others.size()]);
        }
    }
}

// Applies `change` to each node's keyring in turn, over 20 seconds. Like an operator, the caller
// finishes one step of a key rotation everywhere before it begins the next.
template <class Change>
void change_rings(LargeCluster& cluster, Change change) {
    const Duration between = Duration(20s) / cluster.keyrings().size();
    for (const auto& entry : cluster.keyrings()) {
        change(*entry.second).value();
        cluster.run_for(between);
    }
}

void rotate_keys(LargeCluster& cluster) {
    const Bytes first_key(16, 1);
    const Bytes second_key(32, 2);
    for (const auto& entry : cluster.keyrings()) entry.second->add(first_key).value();
    cluster.run_for(5s);
    cluster.cluster().set_packet_loss(0.05);
    change_rings(cluster, [&](Keyring& ring) { return ring.add(second_key); });
    change_rings(cluster, [&](Keyring& ring) { return ring.use(second_key); });
    change_rings(cluster, [&](Keyring& ring) { return ring.remove(first_key); });
    cluster.cluster().set_packet_loss(0);
}

// --- how many false deaths a run may cause -------------------------------------------------------

std::uint64_t any(std::size_t) { return any_number; }
std::uint64_t none(std::size_t) { return 0; }

// Estimates how many false deaths accuse_everybody() may cause. Each node passes a refutation on L
// times (retransmit_limit), to random nodes, so that gossip misses any one node with a chance of
// e^-L. If a push/pull does not tell that node in time, it declares the accused member dead.
std::uint64_t unheard_refutations(std::size_t nodes) {
    const auto all = static_cast<double>(nodes);
    const std::uint32_t times_sent = core::retransmit_limit(core::SwimConfig{}.retransmit_mult, nodes);
    return static_cast<std::uint64_t>(std::ceil(accuser_rounds * all * all * std::exp(-1.0 * times_sent)));
}

constexpr std::array runs{
    Run{"start", "all nodes start at once", 2min, any, start, true},
    Run{"quiet", "nothing happens, and each node makes one push/pull", 0s, none, stay_quiet},
    Run{"churn", "1 % of the nodes restart within a minute", 30s, none, churn},
    Run{"crashes", "100 nodes crash at once, or a tenth of a small cluster", 1min, none, crash},
    Run{"split", "two halves do not reach each other for a minute", 1min, any, split},
    Run{"long-split", "two halves do not reach each other for ten minutes", 1min, any, split_for_long},
    Run{"restart", "all nodes restart at once", 2min, any, restart_all},
    Run{"replace",
        "a tenth of the nodes per minute is replaced for ten minutes, under new names at old addresses", 1min,
        none, replace},
    Run{"crash-loop", "a fifth of the nodes restarts every 20 seconds for five minutes", 1min, any,
        restart_in_a_loop},
    Run{"accuser", "one node accuses every member six times within a minute", 1min, unheard_refutations,
        accuse_everybody},
    Run{"keys", "the key is rotated within a minute, while 5 % of the packets are lost", 30s, none,
        rotate_keys},
};

}  // namespace

std::span<const Run> all_runs() { return runs; }

const Run* find_run(std::string_view name) {
    const auto found =
        std::find_if(runs.begin(), runs.end(), [&](const Run& run) { return run.name == name; });
    return found == runs.end() ? nullptr : &*found;
}

Outcome carry_out(const Run& run, LargeCluster& cluster, FunctionRef<void()> on_calm) {
    const std::uint64_t bytes = cluster.bytes();
    const std::uint64_t false_deaths = cluster.false_deaths();
    const TimePoint begun = cluster.cluster().now();
    run.disturb(cluster);
    const TimePoint calm = cluster.cluster().now();
    on_calm();
    Outcome outcome;
    outcome.disturbed = calm - begun;
    if (cluster.settles_within(patience * run.bound)) outcome.settled = cluster.cluster().now() - calm;
    outcome.false_deaths = cluster.false_deaths() - false_deaths;
    outcome.bytes = cluster.bytes() - bytes;
    outcome.is_met = outcome.settled && *outcome.settled <= run.bound &&
                     outcome.false_deaths <= run.false_deaths_max(cluster.size());
    return outcome;
}

}  // namespace memberlist::sim::scale
