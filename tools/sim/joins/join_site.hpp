// JoinSite: sets up the simulated machines and host names that nodes use as seed addresses in a
// simulation of joining (join_run.hpp).
//
// Besides a host for each node, there are a proxy for each node, two load balancers, servers of
// other protocols, a closed port and unused addresses. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/rng.hpp"
#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

class JoinSite {
public:
    // Adds the machines to `cluster`, which must be empty and must outlive this object. Node i gets
    // HostId i. No process is started.
    JoinSite(Cluster& cluster, std::uint32_t nodes, Rng rng);

    // The port on which every node listens.
    std::uint16_t port() const { return port_; }
    // Draws a random list of seed addresses, for EndpointConfig::seeds or for a join.
    std::vector<std::string> draw_seeds();
    // An address that no machine has had, and to which dials hang.
    SocketAddress unused_address() { return unused_address(port_); }

private:
    SocketAddress unused_address(std::uint16_t port);
    HostId add_machine(std::uint16_t port);
    HostId add_foreign_server(Bytes greeting);
    void add_forwarders();
    void add_host_names();
    std::string draw_seed();
    SocketAddress address_of(HostId host) const { return cluster_.world().host(host).address; }

    Cluster& cluster_;
    Rng rng_;
    const std::uint16_t port_;
    std::uint32_t last_address_ = 0;
    std::vector<HostId> nodes_;
    std::vector<HostId> proxies_;  // proxies_[i] forwards to nodes_[i]
    std::vector<HostId> balancers_;
    std::vector<HostId> dead_ends_;  // machines that lead to no node
};

}  // namespace memberlist::sim
