// KeptNodes: the Nodes that the references of Members::Iterator refer to.
//
// A MemberTree stores compact entries. A Node is created when its entry is first accessed, and all
// are released when the last Members that holds the tree is destroyed. Nothing is allocated before
// the first access. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <unordered_map>

#include "core/state/compact_node.hpp"

namespace memberlist::api {

class KeptNodes {
public:
    KeptNodes() = default;
    // The copy of a tree has no holders yet, so it keeps nothing.
    KeptNodes(const KeptNodes&) {}
    KeptNodes& operator=(const KeptNodes&) = delete;
    ~KeptNodes() = default;

    void add_holder() { ++holders_; }
    void remove_holder();

    // Valid until the last holder is removed. `entry` must not change until then.
    const Node& node_of(const core::CompactNode& entry);

private:
    using Nodes = std::unordered_map<const core::CompactNode*, Node>;

    std::atomic<std::size_t> holders_{0};
    std::mutex mutex_;  // guards `nodes_`
    Nodes nodes_;
};

}  // namespace memberlist::api
