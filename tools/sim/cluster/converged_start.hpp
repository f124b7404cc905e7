// Starts a cluster in which every node already lists all others and no gossip is on its way. It
// takes seconds where thousands of joins would take hours.
#pragma once

#include "core/state/description.hpp"
#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

// While one exists, the nodes that list a member share the memory that describes it. Make it before
// the cluster. At most one per thread.
using SharedDescriptions = core::DescriptionPool;

// The cluster must be empty. Calls start_many(), then lets each node merge the table of the whole
// cluster.
void start_converged(Cluster& cluster, std::size_t nodes, const Cluster::Customize& customize = {});

}  // namespace memberlist::sim
