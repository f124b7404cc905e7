#include "sim/experiments/swim_group.hpp"

#include <algorithm>
#include <cmath>

#include "sim/cluster/converged_start.hpp"
#include "sim/experiments/protocol_variant.hpp"

namespace memberlist::sim::papers {

namespace {

constexpr Duration join_pause = 5s;      // between two joins in the SWIM paper's figure 4
constexpr std::size_t joins_last = 175;  // seconds that figure 4 shows

std::uint32_t rounded(double value) { return static_cast<std::uint32_t>(std::lround(value)); }

Cluster::Customize as_published(const SwimGroup& group) {
    return [group](endpoint::EndpointConfig& config, core::Questions&) {
        const double members = static_cast<double>(group.nodes);
        const double sends = 3 * std::ceil(std::log(members + 1));
        core::SwimConfig& swim = config.swim;
        core::drop_extensions(swim);
        swim.probe_interval = swim_period;
        swim.indirect_checks = 1;
        swim.disable_tcp_pings = true;
        swim.gossip_nodes = 0;
        swim.push_pull_interval = 0s;
        swim.awareness_max_multiplier = 1;
        swim.buddy_system = false;
        swim.suspicion_max_timeout_mult = 1;
        swim.suspicion_confirmations = 0;
        swim.retransmit_mult = rounded(sends / std::ceil(std::log10(members + 1)));
        swim.suspicion_mult = group.suspects ? rounded(sends / std::max(1.0, std::log10(members))) : 0;
    };
}

class SendCounter final : public Observer {
public:
    SendCounter(const World& world, std::size_t periods)
        : world_(world),
          begun_(world.now()),
          periods_(periods),
          sends_(world.host_count(), std::vector<std::size_t>(periods)) {}

    std::vector<std::uint64_t> histogram() const {
        std::vector<std::uint64_t> counts;
        for (const auto& member : sends_) {
            for (const std::size_t sends : member) {
                counts.resize(std::max(counts.size(), sends + 1));
                ++counts[sends];
            }
        }
        return counts;
    }

private:
    void on_action(HostId host, const endpoint::Action& action, BytesView) override {
        if (!std::holds_alternative<endpoint::SendDatagram>(action)) return;
        const auto period = static_cast<std::size_t>((world_.now() - begun_) / swim_period);
        if (period < periods_) ++sends_[static_cast<std::size_t>(host)][period];
    }

    const World& world_;
    TimePoint begun_;
    std::size_t periods_;
    std::vector<std::vector<std::size_t>> sends_;  // by host and period
};

// Notes when each member first hears of the failure of host 0.
class FailureNews final : public Observer {
public:
    explicit FailureNews(const World& world) : world_(world), noticed_(world.host_count()) {}

    SwimDetection since(TimePoint crashed) const {
        SwimDetection detection;
        std::optional<TimePoint> first;
        for (const auto& notice : noticed_) {
            if (notice && (!first || notice->at < *first)) first = notice->at;
        }
        if (!first) return detection;
        detection.first = *first - crashed;
        for (const auto& notice : noticed_) {
            if (notice && notice->is_heard) detection.heard.push_back(notice->at - *first);
        }
        return detection;
    }

private:
    struct Notice {
        TimePoint at;
        // Whether the member heard of the failure from another member, rather than by its own
        // probe.
        bool is_heard;
    };

    void on_action(HostId host, const endpoint::Action& action, BytesView) override {
        const auto* announce = std::get_if<endpoint::Announce>(&action);
        auto& notice = noticed_[static_cast<std::size_t>(host)];
        if (announce == nullptr || notice) return;
        if (const auto* suspected = std::get_if<NodeSuspected>(&announce->event)) {
            notice = {world_.now(), suspected->accuser != world_.host(host).name};
        } else if (std::holds_alternative<NodeLeft>(announce->event)) {
            notice = {world_.now(), true};
        }
    }

    const World& world_;
    std::vector<std::optional<Notice>> noticed_;  // by host
};

// Removes a process from the group when another one declares it failed.
class Remover final : public Observer {
public:
    explicit Remover(World& world) : world_(world) {}

private:
    void on_action(HostId, const endpoint::Action& action, BytesView) override {
        const auto* announce = std::get_if<endpoint::Announce>(&action);
        const auto* left = announce == nullptr ? nullptr : std::get_if<NodeLeft>(&announce->event);
        if (left == nullptr) return;
        const HostId failed = world_.find(left->node.address);
        world_.call_at(world_.now(), [this, failed] {
            if (world_.host(failed).is_running()) world_.crash(failed);
        });
    }

    World& world_;
};

}  // namespace

std::vector<std::uint64_t> count_sends(const SwimGroup& group, std::size_t periods, std::uint64_t seed) {
    Cluster cluster{Seed{seed}, Recording::counts_only};
    start_converged(cluster, group.nodes, as_published(group));
    cluster.run_for(2 * swim_period);  // after two periods, every node has begun to probe
    SendCounter counter(cluster.world(), periods);
    cluster.world().add_observer(counter);
    cluster.run_for(swim_period * periods);
    return counter.histogram();
}

SwimDetection detect_crash(const SwimGroup& group, std::uint64_t seed) {
    Cluster cluster{Seed{seed}, Recording::counts_only};
    start_converged(cluster, group.nodes, as_published(group));
    FailureNews news(cluster.world());
    cluster.world().add_observer(news);
    cluster.run_for(2 * swim_period);
    const TimePoint crashed = cluster.now();
    cluster.kill("n0");
    cluster.run_for(20 * swim_period);
    return news.since(crashed);
}

std::vector<std::size_t> join_under_loss(const SwimGroup& group, double loss, std::uint64_t seed) {
    Cluster cluster{Seed{seed}, Recording::counts_only};
    Remover remover(cluster.world());
    cluster.world().add_observer(remover);
    cluster.set_packet_loss(loss);
    std::vector<std::size_t> sizes;
    std::size_t joined = 0;
    for (std::size_t second = 0; second < joins_last; ++second) {
        if (joined < group.nodes && second * 1s >= joined * join_pause) {
            const std::vector<std::string> running = cluster.running();
            const std::string name = "n" + std::to_string(joined++);
            cluster.start(name, as_published(group));
            if (!running.empty()) cluster.join(name, {running.front()});
        }
        cluster.run_for(1s);
        sizes.push_back(cluster.running().size());
    }
    return sizes;
}

}  // namespace memberlist::sim::papers
