// ReachabilityAnswers: answers queries about which members this node can ping over UDP and TCP, and
// which direction is blocked if a ping fails.
#pragma once

#include <memory>
#include <string_view>

#include "serf/serf.hpp"

namespace memberlist::agent {

// The name of the Serf query that asks an agent to ping members. Its data is a msgpack array of the
// members' names. The answer has one character per member: '?' if the member was not pinged, or
// else a digit that is the sum of 1 (answered over UDP), 2 (answered over TCP) and 4 (gave no
// answer over UDP, but its own packets arrive).
constexpr std::string_view reachability_question = "memberlist-reachability";
constexpr std::size_t reachability_members_max = 64;
constexpr char answers_packets = 1;
constexpr char answers_streams = 2;
constexpr char sends_packets = 4;

// Use it only on the node's thread.
class ReachabilityAnswers {
public:
    // Starts the pings if `event` is a reachability query, and returns false otherwise. The answer
    // follows when all pings have ended, or up to two seconds later if some have failed.
    bool handle(const serf::Serf& serf, const serf::Event& event);

private:
    class Round;
    const std::shared_ptr<int> running_ = std::make_shared<int>(0);
    TimePoint next_complaint_{};
};

// Converts a member for Memberlist::ping().
Node node_of(const serf::Member& member);

}  // namespace memberlist::agent
