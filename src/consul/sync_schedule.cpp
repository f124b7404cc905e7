#include "consul/sync_schedule.hpp"

#include <utility>

#include "base/backoff.hpp"

namespace memberlist::consul {

SyncStep SyncSchedule::next(TimePoint now, std::uint32_t incarnation, bool owes_health) {
    constexpr std::chrono::seconds urgent_pause{5};
    if (std::exchange(incarnation_, incarnation).value_or(incarnation) != incarnation) {
        if (!std::exchange(needs_second_look_, true)) due_ = now;
        failures_ = std::min<std::size_t>(failures_, 1);
        due_ = std::min(due_, now + urgent_pause);
    }
    if (now >= due_) return SyncStep::sync;
    if (!owes_health) return SyncStep::wait;
    // A wrong health misleads callers, so it does not wait for the long pauses after failures.
    if (failures_ > 0) return now >= last_sync_ + urgent_pause ? SyncStep::sync : SyncStep::wait;
    return writes_.take(now) ? SyncStep::write_health : SyncStep::wait;
}

void SyncSchedule::on_synced(TimePoint now, bool has_succeeded) {
    last_sync_ = now;
    failures_ = has_succeeded ? 0 : failures_ + 1;
    if (!has_succeeded) {
        due_ = now + Backoff{.longest = idle_pause}.after(failures_);
    } else {
        due_ = now + (std::exchange(needs_second_look_, false) ? idle_pause / 6 : idle_pause);
    }
}

}  // namespace memberlist::consul
