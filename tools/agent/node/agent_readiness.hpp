// Tells systemd and HTTP clients whether the agent is ready.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <variant>
#include <vector>

#include "memberlist/event.hpp"

namespace memberlist::agent {

// Whether every seed of a join turned out to be this node itself, as is common for the first node
// of a cluster.
bool has_found_only_itself(const JoinSummary& summary);

// The agent is ready once it has joined and meets each requirement, and stops being ready when it
// begins to leave. Thread-safe.
class AgentReadiness {
public:
    // If `needs_member`, the agent counts as joined only once it lists another member, or finds
    // that it is its own only seed. Only an operator who gives --founding-delay has asked
    // that a cluster of one count as ready.
    explicit AgentReadiness(bool needs_member) : has_joined_(!needs_member) {}

    // `event` is an event of memberlist or of Serf. `members` is how many members this node lists
    // after the event.
    template <class AnyEvent>
    void on_event(const AnyEvent& event, std::size_t members) {
        const auto* const tried = std::get_if<SeedsTried>(&event);
        if (members > 1 || (tried != nullptr && is_complete(tried->summary))) has_joined_ = true;
    }
    void on_leave();

    // A condition for readiness. Returns what is still missing, or an empty text if the condition
    // is met.
    using Requirement = std::function<std::string()>;
    // `requirement` is destroyed when the agent becomes ready or leaves.
    void require(Requirement requirement);

    // Returns why the agent is not ready, or an empty text.
    std::string obstacle();

private:
    static bool is_complete(const JoinSummary& summary) {
        return summary.joined > 0 || has_found_only_itself(summary);
    }

    std::atomic<bool> has_joined_;
    std::mutex mutex_;  // guards the members below
    bool is_leaving_ = false;
    std::vector<Requirement> requirements_;
};

// For Type=notify in memberlist-agent.service: sends READY=1 to the socket in $NOTIFY_SOCKET, as
// sd_notify(3) does. Does nothing without one.
void report_ready();

}  // namespace memberlist::agent
