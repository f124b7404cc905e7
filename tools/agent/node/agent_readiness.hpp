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

// The first node of a cluster often finds only itself among the seeds.
bool has_found_only_itself(const JoinSummary& summary);

// The agent is ready once it has joined and meets each requirement, and no longer while it leaves.
// Thread-safe.
class AgentReadiness {
public:
    // With `needs_member`, it has joined only once it lists another member or is its own only seed.
    // That is for a node without `founding_delay`, which founds a cluster at its first failure.
    explicit AgentReadiness(bool needs_member) : has_joined_(!needs_member) {}

    // `event`: memberlist's or Serf's. `members`: how many members this node lists after it.
    template <class AnyEvent>
    void on_event(const AnyEvent& event, std::size_t members) {
        const auto* const tried = std::get_if<SeedsTried>(&event);
        if (members > 1 || (tried != nullptr && is_complete(tried->summary))) has_joined_ = true;
    }
    void on_leave();

    // Returns what is missing, or an empty text.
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
