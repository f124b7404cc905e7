// Starts a cluster in which every node already lists all others and no gossip is on its way. It
// takes seconds where thousands of joins would take hours.
#pragma once

#include "core/state/description.hpp"
#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

// While an object of this type exists, all nodes that list a member share one copy of its name,
// address and metadata. Create the object before the cluster, and at most one per thread.
using SharedDescriptions = core::DescriptionPool;

// Starts `nodes` nodes in `cluster`, which must be empty, and lets each of them merge a member list
// of the whole cluster.
void start_converged(Cluster& cluster, std::size_t nodes, const Cluster::Customize& customize = {});

}  // namespace memberlist::sim
