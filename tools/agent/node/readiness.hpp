// Tells systemd and HTTP clients whether the agent is ready.
#pragma once

#include <atomic>
#include <cstddef>
#include <string>
#include <variant>

#include "memberlist/event.hpp"

namespace memberlist::agent {

// The first node of a cluster often finds only itself among the seeds.
bool has_found_only_itself(const JoinSummary& summary);

// Whether the node takes part in its cluster: from the start if it has no seeds, otherwise once it
// has joined one or is its own only seed, and no longer while it leaves. Thread-safe.
class Readiness {
public:
    explicit Readiness(bool has_seeds) : has_joined_(!has_seeds) {}

    // `event`: memberlist's or Serf's. `members`: how many members this node lists after it.
    template <class AnyEvent>
    void on_event(const AnyEvent& event, std::size_t members) {
        const auto* const tried = std::get_if<SeedsTried>(&event);
        if (members > 1 || (tried != nullptr && is_complete(tried->summary))) has_joined_ = true;
    }
    void on_leave() { is_leaving_ = true; }

    // Returns why the agent is not ready, or an empty text.
    std::string obstacle() const;

private:
    static bool is_complete(const JoinSummary& summary) {
        return summary.joined > 0 || has_found_only_itself(summary);
    }

    std::atomic<bool> has_joined_;
    std::atomic<bool> is_leaving_{false};
};

// For Type=notify in memberlist-agent.service: sends READY=1 to the socket in $NOTIFY_SOCKET, as
// sd_notify(3) does. Does nothing without one.
void report_ready();

}  // namespace memberlist::agent
