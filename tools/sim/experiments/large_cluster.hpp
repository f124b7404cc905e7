// LargeCluster: a cluster of up to thousands of nodes at LAN settings, and what it costs them.
//
// Nodes are named "n0", "n1" and so on. The first sixteen are seeds: each node has three of them in
// its configuration, and joins through them by itself. No rules are checked, because the auditor
// looks at whole tables.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/converged_start.hpp"

namespace memberlist::sim::scale {

enum class Settings : std::uint8_t {
    usual,
    /// No compression, and each node keeps fewer broadcasts and lost members. When all of 10,000
    /// nodes have news about each other, the usual settings need more than 30 GB.
    lean,
};

class LargeCluster final : private Observer {
public:
    // `on_second` is called after every second of virtual time. It may throw, which ends the run.
    explicit LargeCluster(std::function<void()> on_second, Settings settings = Settings::usual);

    // --- how it begins ---
    // Every node lists all others from the start.
    void start_converged(std::size_t nodes);
    // All nodes start together.
    void start_from_nothing(std::size_t nodes);

    // --- what happens to it ---
    // Kills the nodes, and starts them again a second later with an empty memory.
    void restart(const std::vector<std::string>& names);
    // Adds a node under a new name, at the address of a dead one.
    void replace(const std::string& dead);
    void run_for(Duration duration);
    // Runs until the cluster has settled. Returns false if it has not within `limit`.
    bool settles_within(Duration limit);

    // --- what came of it ---
    // Every running node lists exactly the running nodes, all of them as alive.
    bool has_settled() const;
    // How many running nodes list as many members as there are, and suspect none. O(nodes).
    std::size_t agreeing() const;
    std::size_t running() const;
    // Bytes that the nodes have sent in packets and over streams, without headers of UDP, TCP and
    // IP.
    std::uint64_t bytes() const { return bytes_; }
    // How often a node has declared a running member dead.
    std::uint64_t false_deaths() const { return false_deaths_; }

    // The number of nodes at the start.
    std::size_t size() const { return size_; }
    static std::string name(std::size_t number) { return "n" + std::to_string(number); }
    // `count` different names, spread evenly over the nodes that are not seeds, or over all in a
    // tiny cluster. Fewer if there are not as many.
    std::vector<std::string> some(std::size_t count) const;
    Cluster& cluster() { return cluster_; }
    const Cluster& cluster() const { return cluster_; }
    // By name. Each node has a ring of its own, which is empty at first.
    const std::map<std::string, std::shared_ptr<Keyring>>& keyrings() const { return keyrings_; }

private:
    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override;
    bool is_running(const Node& node) const;
    Cluster::Customize configuration();

    SharedDescriptions descriptions_;
    Cluster cluster_{Seed{1}, Recording::counts_only};
    std::function<void()> on_second_;
    Settings settings_;
    TimePoint next_second_{};
    std::map<std::string, std::shared_ptr<Keyring>> keyrings_;
    std::size_t size_ = 0;
    std::size_t started_ = 0;  // nodes under different names
    std::size_t next_seed_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t false_deaths_ = 0;
};

}  // namespace memberlist::sim::scale
