#include "api/view/kept_nodes.hpp"

namespace memberlist::api {

// `released` is declared before the lock so that it is destroyed after the lock is released.
void KeptNodes::remove_holder() {
    if (--holders_ > 0) return;
    Nodes released;
    const std::lock_guard lock(mutex_);
    // Another thread may have taken a new snapshot of this tree, and a reference into it.
    if (holders_ == 0) released.swap(nodes_);
}

const Node& KeptNodes::node_of(const core::CompactNode& entry) {
    const std::lock_guard lock(mutex_);
    const auto kept = nodes_.find(&entry);
    return kept != nodes_.end() ? kept->second : nodes_.emplace(&entry, entry.to_node()).first->second;
}

}  // namespace memberlist::api
