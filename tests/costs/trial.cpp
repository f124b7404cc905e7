#include "trial.hpp"

#include <algorithm>
#include <stdexcept>

namespace memberlist::costs {

using namespace std::chrono_literals;

struct Trial::ByteCounter final : MetricsSink {
    void counter(std::string_view name, std::uint64_t delta, MetricLabels /*labels*/) override {
        if (name == "memberlist.udp.sent" || name == "memberlist.tcp.sent") bytes += delta;
    }
    void gauge(std::string_view /*name*/, double /*value*/, MetricLabels /*labels*/) override {}
    void sample(std::string_view /*name*/, double /*value*/, MetricLabels /*labels*/) override {}

    std::uint64_t bytes = 0;
};

Trial::Trial(const Shape& shape, std::uint64_t seed)
    : network(seed),
      config(Config::own_cluster("shop", Bytes(16, 7))),
      shape_(shape),
      sent_(std::make_shared<ByteCounter>()) {
    config.seeds = {name_of(0)};
    config.log = nullptr;
    config.metrics = sent_;
    network.set_quality({.delay = shape.delay});
}

Config Trial::config_of(std::size_t member) const {
    Config named = config;
    named.name = name_of(member);
    return named;
}

void Trial::form(const Create& create) {
    for (std::size_t member = 0; member < shape_.members; ++member) {
        nodes.push_back(create ? create(config_of(member)) : network.create(config_of(member)).value());
        network.run_for(20ms);
    }
    const auto lists_all = [&](const Memberlist& node) { return node.member_count() == shape_.members; };
    const TimePoint limit = network.now() + 5min;
    while (!std::ranges::all_of(nodes, lists_all)) {
        if (network.now() > limit) throw std::runtime_error("the cluster has not formed");
        network.run_for(1s);
    }
    // The gossip about the joins ends, and the call meets any phase of the members' timers.
    network.run_for(10s + 1ms * (network.next_seed() % 1'000));
}

void Trial::begin() {
    if (shape_.condition == Condition::vanished) network.partition({name_of(vanishing)});
    if (shape_.condition == Condition::lossy) network.set_quality({.delay = shape_.delay, .loss = 0.05});
    sent_->bytes = 0;
}

Memberlist Trial::add_member() { return nodes.emplace_back(network.create(config_of(nodes.size())).value()); }

Memberlist Trial::add_newcomer() {
    config.seeds = seeds();
    return add_member();
}

bool Trial::vanishes(const std::string& name) const {
    return shape_.condition == Condition::vanished && name == name_of(vanishing);
}

std::size_t Trial::others() const {
    return shape_.members - (shape_.condition == Condition::vanished ? 2 : 1);
}

void Trial::note_outcome(TimePoint called) {
    ++arrived_;
    total_time_ += network.now() - called;
}

void Trial::await_outcomes(Duration limit) {
    network.run_until([this] { return arrived_ >= expected_; }, limit);
}

Figures Trial::finish() {
    network.run_for(2s);
    if (expected_ == 0 || arrived_ > expected_) throw std::runtime_error("an outcome was not expected");
    const std::chrono::duration<double, std::milli> total = total_time_;
    return {
        .milliseconds = arrived_ == 0 ? 0 : total.count() / static_cast<double>(arrived_),
        .failed_percent = 100 * static_cast<double>(expected_ - arrived_) / static_cast<double>(expected_),
        .kilobytes = static_cast<double>(sent_->bytes) / 1'000};
}

}  // namespace memberlist::costs
