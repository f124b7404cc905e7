// RecentAnswers: who answered our latest probes, and how often the first ping was lost.
//
// Probes that got no answer at all are left out: they say more about the member than about the
// network.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include "core/state/member_table.hpp"

namespace memberlist::core {

class RecentAnswers {
public:
    static constexpr std::size_t members_max = 16;

    // The member itself acked the first ping of a probe.
    void on_prompt_answer(MemberId id) {
        loss_ -= loss_ / 8;
        forget(id);
        if (count_ == members_max) forget(members_.front());
        members_[count_++] = id;
    }
    // The member was reached only by a repeated ping, by an indirect ping, or over a stream.
    void on_late_answer(MemberId id) {
        loss_ += (1 - loss_) / 8;
        forget(id);
    }
    // Must be called before the member table removes `id`.
    void forget(MemberId id) {
        const auto known = std::span(members_).first(count_);
        count_ = static_cast<std::size_t>(std::remove(known.begin(), known.end(), id) - known.begin());
    }

    // The latest members that answered promptly, each once. Valid until the next change.
    std::span<const MemberId> responsive() const { return std::span(members_).first(count_); }
    // The smoothed share of late answers, 0 to 1.
    double loss() const { return loss_; }

private:
    std::array<MemberId, members_max> members_{};  // the oldest first
    std::size_t count_ = 0;
    double loss_ = 0;
};

}  // namespace memberlist::core
