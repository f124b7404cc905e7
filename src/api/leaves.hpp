// Leaves: the calls of leave() that are under way, each in one of three phases. The endpoint tells
// the cluster, as Go's Leave does. The phases before and after that are for requests, which Go does
// not have. For the engine's thread only.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "endpoint/actions.hpp"
#include "memberlist/config.hpp"

namespace memberlist::api {

class RunningNode;

class Leaves {
public:
    // `node` owns this object.
    Leaves(RunningNode& node, const Config& config)
        : node_(node),
          tcp_timeout_(config.tcp_timeout),
          round_trip_max_(std::min<Duration>(config.probe_timeout, around_the_world)) {}

    // `called`: when the timeout began. These two only from a posted command.
    Result<void> begin(OpId id, TimePoint called, Duration timeout);
    // Ends the drain, if there is one.
    void announce();
    bool is_draining(OpId id) const;
    // Sees each Finish of the endpoint, and may change its error. Returns true if the operation is
    // a leave that goes on.
    bool continues_after(endpoint::Finish& finish);

private:
    static constexpr Duration around_the_world = std::chrono::milliseconds(500);

    enum class Phase : std::uint8_t {
        draining,    ///< It waits for open requests and queued messages.
        announcing,  ///< It waits until the cluster has been told.
        refusing,    ///< It waits for the requests that were sent before their callers heard.
    };
    struct Leave {
        Phase phase = Phase::draining;
        std::optional<TimePoint> deadline;
    };

    bool begin_refusing(OpId id, Leave& leave);

    RunningNode& node_;
    const Duration tcp_timeout_;
    const Duration round_trip_max_;
    std::map<OpId, Leave> open_;
};

}  // namespace memberlist::api
