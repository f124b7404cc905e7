// Readiness: whether the node is still joining, and the operations that wait for the end of that.
// A node that has become ready stays so. Go has no counterpart. Not thread-safe.
#pragma once

#include <set>

#include "core/state/node_context.hpp"
#include "endpoint/join_operations.hpp"

namespace memberlist::endpoint {

class Readiness {
public:
    // `node` and `joins` outlive this object.
    Readiness(const EndpointConfig& config, const core::NodeContext& node, const JoinOperations& joins);

    void start(TimePoint now);
    std::optional<TimePoint> next_deadline() const { return hears_all_seeds_until_; }
    void await(OpId operation) { waiting_.insert(operation); }
    // Ends the waits if the node is ready. Call it after the events of a step, so that the member
    // list is complete for whoever has waited.
    void update(TimePoint now, Actions& out);
    // Ignores an operation that is no wait.
    void end(OpId operation, Errc reason, Actions& out);
    void end_all(Errc reason, Actions& out);

private:
    bool has_joined() const;

    const core::NodeContext& node_;
    const JoinOperations& joins_;
    bool is_ready_;
    // The first seed to answer may be another newcomer that knows nobody. So for a moment after the
    // start, we wait for all of them. A seed that is down must not hold us up for longer.
    std::optional<TimePoint> hears_all_seeds_until_;
    std::set<OpId> waiting_;
};

}  // namespace memberlist::endpoint
