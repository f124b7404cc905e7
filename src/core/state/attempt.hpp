// Attempt: how far we have come with an address that we would like to join unasked.
#pragma once

#include <cstdint>

#include "memberlist/time.hpp"

namespace memberlist::core {

// Why we know the address.
enum class AddressOrigin : std::uint8_t {
    failed_member,       ///< It has failed in this run.
    alive_in_snapshot,   ///< It was alive when our last run ended, and may have left since.
    failed_in_snapshot,  ///< It had failed by then.
    failed_seed,         ///< A seed's address, at which a member has failed.
    former_seed,         ///< A seed's address, whose member has left or may be gone.
};

enum class AttemptStage : std::uint8_t {
    first_look,   ///< No look at the address has ended yet.
    second_look,  ///< One has. For a member of a snapshot, this is the last resort.
    routine,      ///< Several have.
    settling,     ///< The node there gets time to join another cluster, if it is meant for one.
    settled,      ///< That time is over.
};

class Attempt {
public:
    AttemptStage stage(TimePoint now) const {
        return is_waiting() && now >= settles_at_ ? AttemptStage::settled : stage_;
    }
    bool is_untried() const { return stage_ == AttemptStage::first_look; }
    // Whether the last look has asked for another one.
    bool is_waiting() const { return stage_ == AttemptStage::settling; }
    std::uint32_t looks() const { return looks_; }

    // A look has ended with a decision, or without an answer.
    void on_look_over() {
        stage_ = is_untried() ? AttemptStage::second_look : AttemptStage::routine;
        ++looks_;
    }
    // A look has asked for another one at `time`. Returns when that is due: looks in between do not
    // postpone it.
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
