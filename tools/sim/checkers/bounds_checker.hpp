// BoundsChecker: checks that no queue or table of a node exceeds its limit, and that no node keeps
// entries for pings that have ended.
#pragma once

#include <algorithm>
#include <map>
#include <string_view>

#include "endpoint/endpoint.hpp"
#include "sim/checkers/findings.hpp"
#include "testing/world/host.hpp"

namespace memberlist::sim {

struct Sizes {
    std::size_t members = 0;
    std::size_t member_bytes = 0;
    std::size_t broadcasts = 0;
    std::size_t lost = 0;
    std::size_t accepted = 0;  ///< Streams that others opened.
    std::size_t dialed = 0;
    std::size_t relays = 0;      ///< Pings in flight on behalf of other nodes.
    std::size_t user_pings = 0;  ///< Pings in flight for the application.
};

// Measures the queues and tables of `process`. `streams` are the streams that it has not closed.
inline Sizes sizes_of(const endpoint::Endpoint& process, const std::map<StreamId, StreamRef>& streams) {
    const core::NodeContext& state = process.state();
    const auto accepted = static_cast<std::size_t>(std::count_if(
        streams.begin(), streams.end(), [](const auto& entry) { return entry.second.side == 1; }));
    return {.members = state.members.size(),
            .member_bytes = state.members.bytes(),
            .broadcasts = state.broadcasts.size(),
            .lost = state.lost.size(),
            .accepted = accepted,
            .dialed = streams.size() - accepted,
            .relays = state.acks.count(core::PingPurpose::relay),
            .user_pings = state.acks.count(core::PingPurpose::application)};
}

class BoundsChecker {
public:
    explicit BoundsChecker(Findings& findings) : findings_(findings) {}

    // Checks `sizes` against the limits in `config`. `names` is the number of member names ever
    // used in the cluster, which no table of members may exceed either.
    void on_step(std::string_view node, const Sizes& sizes, const endpoint::EndpointConfig& config,
                 std::size_t names) {
        const core::SwimConfig& swim = config.swim;
        check(node, "members", sizes.members, std::min(swim.limits.members, names));
        check(node, "bytes of members", sizes.member_bytes, swim.limits.members_bytes);
        check(node, "broadcasts", sizes.broadcasts, std::min(swim.limits.broadcasts, names));
        check(node, "lost members", sizes.lost, std::min(swim.lost_members_max, names));
        check(node, "accepted streams", sizes.accepted, config.streams.accepted_max);
        check(node, "dialed streams", sizes.dialed, config.streams.dialed_max);
        check(node, "relayed pings", sizes.relays, swim.limits.relays);
    }
    // Checks that no pings are left in flight. Call it when all nodes have been answering for
    // longer than a ping may take.
    void on_calm(std::string_view node, const Sizes& sizes) {
        check(node, "relayed pings in the calm", sizes.relays, 0);
        check(node, "pings of the application in the calm", sizes.user_pings, 0);
    }

private:
    void check(std::string_view node, const char* what, std::size_t size, std::size_t cap) {
        if (size <= cap) return;
        findings_.add("bounds", std::string(node) + " holds " + std::to_string(size) + " " + what +
                                    ", the limit is " + std::to_string(cap));
    }

    Findings& findings_;
};

}  // namespace memberlist::sim
