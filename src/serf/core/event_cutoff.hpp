// EventCutoff: decides which user events are too old to report, because they are from before we
// joined or from before our restart (Go: serf.go eventMinTime). Not thread-safe.
//
// A join skips the events before the peer's event clock. Go joins one node at a time (serf.go
// Join), but our seeds are joined in the background, while the application or a newcomer may join,
// too. One of these peers may have just sent an event, which would be skipped for good if the
// highest of their clocks counted. So gossiped events are cut off at the lowest of the peers'
// clocks. The past events in a push/pull are cut off at the highest, because a newcomer's clock is
// behind all of those events.
#pragma once

#include <algorithm>
#include <optional>

#include "memberlist/time.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::serf {

// Whether to report the user events that are older than the peer's event clock in a push/pull.
enum class OldEvents : std::uint8_t { report, skip, skip_during_seed_join };

class EventCutoff {
public:
    void skip_before(LamportTime time) { settled_ = std::max(settled_, time); }

    // Skips the user events before `peer_clock`, the event clock of a peer that we have joined.
    // Joins whose states arrive within a second of the first state count as simultaneous, and both
    // the lowest and the highest of their clocks are kept.
    void skip_during_seed_join(TimePoint now, LamportTime peer_clock) {
        if (!overlap_ || now >= overlap_->end) {
            earlier_joins_ = std::max(earlier_joins_, overlap_ ? overlap_->highest : 0);
            overlap_ = {.end = now + std::chrono::seconds(1), .lowest = peer_clock, .highest = peer_clock};
        }
        overlap_->lowest = std::min(overlap_->lowest, peer_clock);
        overlap_->highest = std::max(overlap_->highest, peer_clock);
    }

    // Takes back what skip_during_seed_join() has skipped.
    void reopen() {
        earlier_joins_ = 0;
        overlap_.reset();
    }

    // The earliest Lamport time that is reported, for gossiped events and for the past events in a
    // push/pull.
    LamportTime for_gossip() const {
        return std::max({settled_, earlier_joins_, overlap_ ? overlap_->lowest : 0});
    }
    LamportTime for_history() const {
        return std::max({settled_, earlier_joins_, overlap_ ? overlap_->highest : 0});
    }

private:
    struct Overlap {
        TimePoint end;
        LamportTime lowest;
        LamportTime highest;
    };

    LamportTime settled_ = 0;
    LamportTime earlier_joins_ = 0;  // the highest clock of the joins before `overlap_`
    std::optional<Overlap> overlap_;
};

}  // namespace memberlist::serf
