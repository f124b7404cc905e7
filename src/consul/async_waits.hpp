// AsyncWaits: the open async_ waits of one registration or watch. Each is an operation of the node,
// which therefore provides its timeout, its cancellation and its end at a shutdown. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/fork.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::consul {

class AsyncWaits {
public:
    explicit AsyncWaits(Memberlist node) : node_(std::move(node)) {}

    // Opens a wait until `is_over` returns true. `waits` points into the object that owns it, which
    // exists during each call of `is_over`. A `timeout` of zero does not wait.
    static void start(const std::shared_ptr<AsyncWaits>& waits, Duration timeout,
                      std::function<bool()> is_over, Completion<> done, OpId id);
    // Ends the waits that are over. Call it after each change, without a lock that `is_over` takes.
    void look();
    // Ends the open waits, and any later one, with `operation_canceled`.
    void cancel_all() noexcept;
    const Memberlist& node() const { return node_; }

private:
    Memberlist node_;
    Mutex mutex_;  // guards the members below
    bool is_canceled_ = false;
    std::map<OpId, std::function<bool()>> open_;
};

// Fails if waiting for `timeout` would stop a node. The error recommends `alternative`.
Result<void> check_may_wait(const Memberlist& node, Duration timeout, std::string_view alternative);

}  // namespace memberlist::consul
