// LargeCluster: simulates up to thousands of nodes at LAN settings, and counts their traffic and
// their false deaths.
//
// Nodes are named "n0", "n1" and so on. The first sixteen are seeds: each node has three of them in
// its configuration, and joins through them by itself. The Auditor does not check these nodes,
// because it compares whole member tables, which is too costly at this size.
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
    /// No compression, and each node keeps fewer broadcasts and lost members. When each of 10,000
    /// nodes has gossip queued about all others, the usual settings need more than 30 GB.
    lean,
};

class LargeCluster final : private Observer {
public:
    // `on_second` is called after every second of virtual time. It may throw, which ends the run.
    explicit LargeCluster(std::function<void()> on_second, Settings settings = Settings::usual);

    // --- starting the cluster ---
    // Starts `nodes` nodes that already list each other.
    void start_converged(std::size_t nodes);
    // Starts `nodes` nodes at once, which have to find each other through their seeds.
    void start_from_nothing(std::size_t nodes);

    // --- disturbing and running the cluster ---
    // Kills the nodes, and starts them again a second later with an empty memory.
    void restart(const std::vector<std::string>& names);
    // Adds a node under a new name, at the address of the crashed node `dead`.
    void replace(const std::string& dead);
    void run_for(Duration duration);
    // Runs until the cluster has settled. Returns false if it has not within `limit`.
    bool settles_within(Duration limit);

    // --- results ---
    // Whether every running node lists exactly the running nodes, all of them as alive.
    bool has_settled() const;
    // How many running nodes list as many live members as there are running nodes, and suspect
    // none. O(nodes).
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
    // Returns the names of `count` different nodes, spread evenly over the nodes that are not
    // seeds, or over all nodes in a tiny cluster. Returns fewer if there are not as many.
    std::vector<std::string> some(std::size_t count) const;
    Cluster& cluster() { return cluster_; }
    const Cluster& cluster() const { return cluster_; }
    // The keyring of each node, by the node's name. Each keyring is empty at first.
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
    std::size_t started_ = 0;  // how many different node names have been used
    std::size_t next_seed_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t false_deaths_ = 0;
};

}  // namespace memberlist::sim::scale
