#include "sim/experiments/false_deaths.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/seconds.hpp"
#include "sim/cluster/converged_start.hpp"

namespace memberlist::sim {

namespace {

constexpr Duration quiet_time = 20s;
constexpr Duration disturbed_time = 60s;
constexpr Duration detection_limit = 120s;

core::SwimConfig go_config() {
    core::SwimConfig swim;
    core::drop_extensions(swim);
    return swim;
}

template <class T>
core::SwimConfig with(std::type_identity_t<T> core::SwimConfig::*measure, T value,
                      core::SwimConfig swim = {}) {
    swim.*measure = value;
    return swim;
}

class Meter final : public Observer {
public:
    Meter(const World& world, std::size_t ill)
        : world_(world), ill_(ill), probes_failed_(world.host_count()) {}

    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override {
        if (std::holds_alternative<endpoint::SendDatagram>(action)) {
            bytes_ += datagram.size();
        } else if (const auto* written = std::get_if<endpoint::WriteStream>(&action)) {
            bytes_ += written->data.size();
        } else if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
            count(host, announce->event);
        }
    }
    void on_step(HostId host) override {
        probes_failed_[static_cast<std::size_t>(host)] = probes_failed(host);
    }

    std::uint64_t bytes() const { return bytes_; }
    const FalseDeathFigures& figures() const { return figures_; }

private:
    std::uint64_t probes_failed(HostId host) const {
        return world_.process(host).state().counters.probes_failed;
    }

    void count(HostId host, const Event& event) {
        const Host& observer = world_.host(host);
        if (const auto* suspected = std::get_if<NodeSuspected>(&event)) {
            // Count a suspicion only if this node's own probe has just failed. The accuser's name
            // does not show that: as in Go, a node also names itself as the accuser of suspects
            // that it learns of in a push/pull.
            const bool has_probed = probes_failed(host) > probes_failed_[static_cast<std::size_t>(host)];
            if (has_probed && is_healthy(suspected->node)) ++figures_.suspicions;
        } else if (const auto* left = std::get_if<NodeLeft>(&event)) {
            if (left->graceful || !is_healthy(left->node)) return;
            ++figures_.deaths;
            if (verdicts_.emplace(left->node.name, left->node.incarnation).second) ++figures_.verdicts;
            if (is_go(observer) && is_go(world_.host(world_.find(left->node.address))))
                ++figures_.deaths_among_go;
        }
    }
    bool is_healthy(const Node& node) const {
        const HostId id = world_.find(node.address);
        return static_cast<std::size_t>(id) >= ill_ && world_.host(id).is_running();
    }
    // Whether the host's node is configured to behave like Go. Only go_config() turns
    // `verifies_new_members` off; all other configurations in this experiment keep it on.
    static bool is_go(const Host& host) { return !host.process->state().config.verifies_new_members; }

    const World& world_;
    std::size_t ill_;
    // Each host's count of failed probes after its previous step.
    std::vector<std::uint64_t> probes_failed_;
    std::set<std::pair<std::string, std::uint32_t>> verdicts_;
    std::uint64_t bytes_ = 0;
    FalseDeathFigures figures_;
};

// A node that has crashed, and the nodes that still list it.
struct Crash {
    std::string name;
    std::vector<HostId> unaware;
    bool is_detected = false;
};

bool lists(const World& world, HostId observer, const std::string& name) {
    const core::MemberTable& members = world.process(observer).state().members;
    const auto id = members.find(name);
    return id && !members[*id].is_gone();
}

// Crashes the nodes with the highest numbers: one node, or a sixteenth of a large cluster.
std::vector<Crash> crash_some(Cluster& cluster, std::size_t nodes) {
    const std::size_t running = nodes - std::max<std::size_t>(1, nodes / 16);
    std::vector<Crash> crashes;
    for (std::size_t i = running; i < nodes; ++i) {
        Crash& crash = crashes.emplace_back();
        crash.name = "n" + std::to_string(i);
        cluster.kill(crash.name);
        for (std::uint32_t observer = 0; observer < running; ++observer) {
            if (lists(cluster.world(), HostId{observer}, crash.name))
                crash.unaware.push_back(HostId{observer});
        }
    }
    return crashes;
}

std::uint64_t looks_in(const World& world) {
    std::uint64_t looks = 0;
    for (std::uint32_t i = 0; i < world.host_count(); ++i) {
        if (world.host(HostId{i}).process) looks += world.process(HostId{i}).state().counters.suspect_looks;
    }
    return looks;
}

void time_detections(Cluster& cluster, std::vector<Crash> crashes, FalseDeathFigures& figures) {
    const std::uint64_t looks_before = looks_in(cluster.world());
    const TimePoint begun = cluster.now();
    const auto is_known = [](const Crash& crash) { return crash.unaware.empty(); };
    while (!std::all_of(crashes.begin(), crashes.end(), is_known) &&
           cluster.now() - begun < detection_limit) {
        cluster.run_for(100ms);
        const double seconds = to_seconds(cluster.now() - begun);
        for (Crash& crash : crashes) {
            const auto has_noticed = [&](HostId observer) {
                return !lists(cluster.world(), observer, crash.name);
            };
            if (std::erase_if(crash.unaware, has_noticed) == 0) continue;
            if (!std::exchange(crash.is_detected, true)) figures.first_detections.push_back(seconds);
            if (crash.unaware.empty()) figures.full_detections.push_back(seconds);
        }
    }
    figures.looks = looks_in(cluster.world()) - looks_before;
}

// Returns `link` with a loss of `percent`, for UDP packets and TCP segments alike.
LinkProfile with_loss(LinkProfile link, std::uint32_t percent) {
    link.loss_ppm = link.piece_loss_ppm = link.dial_loss_ppm = percent * 10'000;
    return link;
}

template <std::uint32_t percent>
void lose(Cluster& cluster, std::size_t) {
    cluster.network().profile() = with_loss(cluster.network().profile(), percent);
}

void lose_one_way(Cluster& cluster, std::size_t nodes) {
    const LinkProfile lossy = with_loss(cluster.network().profile(), 40);
    for (std::uint32_t to = 0; to < nodes / 4; ++to) {
        for (std::uint32_t from = 0; from < nodes; ++from)
            cluster.network().set_link(HostId{from}, HostId{to}, lossy);
    }
}

void delay(Cluster& cluster, std::size_t) {
    cluster.network().profile().delay = 225ms;
    cluster.network().profile().jitter = 50ms;
}

std::size_t nobody(std::size_t) { return 0; }
std::size_t an_eighth(std::size_t nodes) { return std::max<std::size_t>(1, nodes / 8); }

void pause_again_and_again(Cluster& cluster, std::size_t nodes) {
    for (std::size_t i = 0; i < an_eighth(nodes); ++i) cluster.pause("n" + std::to_string(i), for_(5s));
    cluster.at(cluster.now() + 10s, [&cluster, nodes] { pause_again_and_again(cluster, nodes); });
}

// Cuts an eighth of the nodes off for 4 s in every 20 s. That is long enough for such a node to use
// up all transmissions of its gossip about the members that it suspects meanwhile.
void cut_off_again_and_again(Cluster& cluster, std::size_t nodes) {
    const auto cut_off = [&cluster, nodes](bool is_cut_off) {
        for (std::size_t i = 0; i < an_eighth(nodes); ++i)
            cluster.cut_off("n" + std::to_string(i), is_cut_off);
    };
    cut_off(true);
    cluster.at(cluster.now() + 4s, [cut_off] { cut_off(false); });
    cluster.at(cluster.now() + 20s, [&cluster, nodes] { cut_off_again_and_again(cluster, nodes); });
}

constexpr Disturbance all[] = {
    {"loss-0", "nothing", lose<0>, nobody},
    {"loss-5", "5 % of all packets are lost", lose<5>, nobody},
    {"loss-10", "10 % of all packets are lost", lose<10>, nobody},
    {"loss-25", "25 % of all packets are lost", lose<25>, nobody},
    {"loss-40", "40 % of all packets are lost", lose<40>, nobody},
    {"one-way", "a quarter of the nodes lose 40 % of what they receive, and nothing of what they send",
     lose_one_way, nobody},
    {"delay", "round trips take 450 to 550 ms, and the probe timeout is 500 ms", delay, nobody},
    {"pauses", "an eighth of the nodes stop for 5 s in every 10 s", pause_again_and_again, an_eighth},
    {"cut-offs", "an eighth of the nodes lose their network for 4 s in every 20 s", cut_off_again_and_again,
     an_eighth},
};

}  // namespace

std::vector<ClusterKind> main_cluster_kinds() {
    return {{"Go", go_config()}, {"C++", core::SwimConfig{}}, {"half of each", core::SwimConfig{}, true}};
}

std::vector<ClusterKind> partial_cluster_kinds() {
    using core::SwimConfig;
    SwimConfig none;
    core::drop_resilience(none);
    SwimConfig all_options = with(&SwimConfig::pings_per_probe, 10U);
    all_options.prefer_responsive_helpers = all_options.extend_suspicions_on_loss = true;
    return {
        {"no measure", none},
        {"only repeated pings", with(&SwimConfig::pings_per_probe, 2U, none)},
        {"only direct answers", with(&SwimConfig::answers_accusers, true, none)},
        {"only looks at suspects", with(&SwimConfig::looks_at_suspects, true, none)},
        {"only repeated refutations", with(&SwimConfig::repeats_refutations, true, none)},
        {"only responsive helpers", with(&SwimConfig::prefer_responsive_helpers, true, none)},
        {"only extended suspicions", with(&SwimConfig::extend_suspicions_on_loss, true, none)},
        {"C++ without repeated pings", with(&SwimConfig::pings_per_probe, 1U)},
        {"C++ without direct answers", with(&SwimConfig::answers_accusers, false)},
        {"C++ without looks at suspects", with(&SwimConfig::looks_at_suspects, false)},
        {"C++ without repeated refutations", with(&SwimConfig::repeats_refutations, false)},
        {"C++ without the ring", with(&SwimConfig::gossips_along_ring, false)},
        {"C++ without corrections", with(&SwimConfig::corrects_the_outdated, false)},
        {"C++ without urgency", with(&SwimConfig::urgent_news_first, false)},
        {"C++ that trusts hearsay", with(&SwimConfig::ignores_hearsay, false)},
        {"C++ with ten pings", with(&SwimConfig::pings_per_probe, 10U)},
        {"C++ with responsive helpers", with(&SwimConfig::prefer_responsive_helpers, true)},
        {"C++ with extended suspicions", with(&SwimConfig::extend_suspicions_on_loss, true)},
        {"C++ with all three", all_options},
    };
}

void FalseDeathFigures::add(const FalseDeathFigures& other) {
    suspicions += other.suspicions;
    deaths += other.deaths;
    deaths_among_go += other.deaths_among_go;
    verdicts += other.verdicts;
    looks += other.looks;
    bytes += other.bytes;
    first_detections.insert(first_detections.end(), other.first_detections.begin(),
                            other.first_detections.end());
    full_detections.insert(full_detections.end(), other.full_detections.begin(), other.full_detections.end());
}

FalseDeathFigures count_false_deaths(const ClusterKind& kind, const Disturbance& disturbance,
                                     std::size_t nodes, std::uint64_t seed) {
    Cluster cluster{Seed{seed}, Recording::counts_only};
    // Go and C++ nodes alternate. Starting from the seed varies which kind the crashing node is.
    std::uint64_t turn = seed;
    start_converged(cluster, nodes, [&](endpoint::EndpointConfig& config, core::Questions&) {
        config.swim = kind.is_half_go && ++turn % 2 == 0 ? go_config() : kind.swim;
    });
    cluster.run_for(quiet_time);
    Meter meter(cluster.world(), disturbance.ill(nodes));
    cluster.world().add_observer(meter);
    disturbance.begin(cluster, nodes);
    cluster.run_for(disturbed_time);
    FalseDeathFigures figures = meter.figures();
    figures.bytes =
        static_cast<double>(meter.bytes()) / static_cast<double>(nodes) / to_seconds(disturbed_time);
    time_detections(cluster, crash_some(cluster, nodes), figures);
    return figures;
}

std::span<const Disturbance> disturbances() { return all; }

}  // namespace memberlist::sim
