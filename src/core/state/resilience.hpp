// Resilience: what a node does, beyond Go, so that living members are not declared dead when
// packets are lost.
//
// With everything off, it probes and refutes exactly as Go does. Peers need not know of any of it.
// docs/packet-loss.md has the figures.
#pragma once

#include <cstdint>

namespace memberlist::core {

struct Resilience {
    /// The most pings per probe while no packets are lost; after losses, up to ten. With 1, a probe
    /// never repeats its ping.
    std::uint32_t pings_per_probe = 2;
    /// Sends our record directly to a member that accuses us, at most twice per probe interval.
    bool answers_accusers = true;
    /// Lets about five nodes look at a suspect's own record when its suspicion stays open.
    bool looks_at_suspects = true;
    /// Gossips a refutation twice as often while our pings get lost and little else is queued.
    bool repeats_refutations = true;
    /// Picks the helpers for indirect pings among the members that answered our latest probes.
    bool prefers_responsive_helpers = false;
    /// Lengthens a new suspicion by the share of our latest probes that lost their first ping.
    bool extends_suspicions_on_loss = false;
};

// What Go does.
inline constexpr Resilience no_resilience{.pings_per_probe = 1,
                                          .answers_accusers = false,
                                          .looks_at_suspects = false,
                                          .repeats_refutations = false};

}  // namespace memberlist::core
