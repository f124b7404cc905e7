// Attempt: the progress of an automatic attempt to join the node at an address. A "look" is a
// push/pull that only fetches that node's member list, so that we can decide whether to join.
#pragma once

#include <cstdint>

#include "memberlist/time.hpp"

namespace memberlist::core {

// Why we know the address.
enum class AddressOrigin : std::uint8_t {
    failed_member,       ///< A member there has failed since our process started.
    alive_in_snapshot,   ///< A member there was alive before our restart, and may have left since.
    failed_in_snapshot,  ///< A member there had failed before our restart.
    failed_seed,         ///< A seed's address, at which a member has failed.
    former_seed,         ///< A seed's address, whose member has left or may be gone.
};

enum class AttemptStage : std::uint8_t {
    first_look,  ///< No look at the address has ended yet.
    /// One look has ended. For a member from Serf's snapshot, this stage is the last resort.
    second_look,
    routine,   ///< Several looks have ended.
    settling,  ///< The node there gets time to join another cluster, if it is meant for one.
    settled,   ///< The time for settling is over.
};

class Attempt {
public:
    AttemptStage stage(TimePoint now) const {
        return is_waiting() && now >= settles_at_ ? AttemptStage::settled : stage_;
    }
    bool is_untried() const { return stage_ == AttemptStage::first_look; }
    // Whether we have put off the decision to join, to give the node at the address time to join
    // another cluster.
    bool is_waiting() const { return stage_ == AttemptStage::settling; }
    std::uint32_t looks() const { return looks_; }

    // Call it when fetching the node's member list (a "look") has ended with a decision, or without
    // an answer.
    void on_look_over() {
        stage_ = is_untried() ? AttemptStage::second_look : AttemptStage::routine;
        ++looks_;
    }
    // Call it when we have fetched the node's member list and put off the decision to join until
    // `time`. Returns when the deciding fetch is due; further fetches in between do not move that
    // time.
    TimePoint wait_until(TimePoint time) {
        if (!is_waiting()) settles_at_ = time;
        stage_ = AttemptStage::settling;
        ++looks_;
        return settles_at_;
    }

private:
    AttemptStage stage_ = AttemptStage::first_look;  // never `settled`, which depends on the time
    std::uint32_t looks_ = 0;
    TimePoint settles_at_{};
};

}  // namespace memberlist::core
