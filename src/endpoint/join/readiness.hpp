// Readiness: acts on decide_ready(), and holds the operations that wait until the node is ready. A
// node that has become ready stays so. Go has no counterpart. Not thread-safe.
#pragma once

#include <set>

#include "core/state/node_context.hpp"
#include "endpoint/join/joins.hpp"
#include "endpoint/join/ready_rule.hpp"

namespace memberlist::endpoint {

class Readiness {
public:
    // `node` and `joins` outlive this object.
    Readiness(const EndpointConfig& config, const core::NodeContext& node, const Joins& joins);

    std::optional<TimePoint> next_deadline() const { return awaits_seeds_until_; }
    void await(OpId operation) { waiting_.insert(operation); }
    // Ends the waits if the node is ready. Call it after the events of a step, so that the member
    // list is complete for whoever has waited.
    void update(TimePoint now, Actions& out);
    ReadyVerdict verdict() const { return verdict_; }
    // If we know members only from gossip, returns from time to time a push/pull to one of them.
    std::optional<core::StartPushPull> take_request_for_members(TimePoint now);
    // Ends the wait of `operation` with `reason`. An operation that does not wait here is ignored.
    void end(OpId operation, Errc reason, Actions& out);
    // Ends all waits. The shutdown also ends the joins, so no push/pull may replace them.
    void on_shutdown(Actions& out);

private:
    void end_all(Errc reason, Actions& out);
    void decide(TimePoint now);
    void warn_if_stuck(Duration since_first_dial);

    const core::NodeContext& node_;
    const Joins& joins_;
    ReadyVerdict verdict_;
    ReadyVerdict last_warning_ = ReadyVerdict::ready;
    std::uint32_t requests_for_members_ = 0;
    TimePoint next_request_for_members_ = TimePoint::min();
    std::optional<TimePoint> first_dial_;
    std::optional<TimePoint> awaits_seeds_until_;
    std::set<OpId> waiting_;
};

}  // namespace memberlist::endpoint
