#include "sim/experiments/news_spread.hpp"

#include <cmath>

#include "sim/cluster/converged_start.hpp"
#include "sim/experiments/protocol_variant.hpp"

namespace memberlist::sim::papers {

namespace {

// How long each leave is observed. By then, every node has used up its transmissions of the leave
// message.
constexpr Duration time_per_leave = 10s;

class LeaveLog final : public Observer {
public:
    explicit LeaveLog(const World& world) : world_(world) {}

    void clear() { heard_.clear(); }
    NewsSpread since(TimePoint begun, std::size_t others) const {
        const auto reached = [&](double share) -> std::optional<Duration> {
            const auto wanted = static_cast<std::size_t>(std::ceil(share * static_cast<double>(others)));
            if (heard_.size() < wanted) return std::nullopt;
            return heard_[wanted - 1] - begun;
        };
        return {.half = reached(0.5), .almost_all = reached(0.9999), .missing = others - heard_.size()};
    }

private:
    void on_action(HostId host, const endpoint::Action& action, BytesView) override {
        const auto* announce = std::get_if<endpoint::Announce>(&action);
        const auto* left = announce == nullptr ? nullptr : std::get_if<NodeLeft>(&announce->event);
        if (left != nullptr && left->graceful && left->node.name != world_.host(host).name)
            heard_.push_back(world_.now());
    }

    const World& world_;
    std::vector<TimePoint> heard_;
};

}  // namespace

std::vector<NewsSpread> spread_leaves(std::size_t nodes, double loss, std::size_t leaves,
                                      std::uint64_t seed) {
    const SharedDescriptions descriptions;
    Cluster cluster{Seed{seed}, Recording::counts_only};
    LeaveLog log(cluster.world());
    start_converged(cluster, nodes, [](endpoint::EndpointConfig& config, core::Questions&) {
        core::drop_extensions(config.swim);
        config.swim.push_pull_interval = 0s;
    });
    cluster.world().add_observer(log);
    cluster.set_packet_loss(loss);
    cluster.run_for(2s);
    std::vector<NewsSpread> spreads;
    for (std::size_t i = 0; i < leaves; ++i) {
        log.clear();
        const TimePoint begun = cluster.now();
        const std::string name = "n" + std::to_string(i);
        cluster.begin(name, endpoint::AnnounceLeave{});
        cluster.run_for(time_per_leave);
        spreads.push_back(log.since(begun, nodes - i - 1));
        cluster.kill(name);
    }
    return spreads;
}

}  // namespace memberlist::sim::papers
