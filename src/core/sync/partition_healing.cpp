#include "core/sync/partition_healing.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::core {

namespace {

// Attempts per lost member and interval, by all members together that miss it.
constexpr std::size_t attempts_per_lost_member = 2;

// Members lost within this time are tried first.
constexpr Duration recent = std::chrono::hours(1);

// Between two attempts to find the same member.
constexpr int pauses_per_absence = 20;
constexpr Duration pause_max = std::chrono::minutes(5);
// The other members may be Go nodes, which never look, and the stranger may be a proxy.
constexpr Duration stranger_pause_max = std::chrono::hours(1);

// How many members one tick may look at to find lost ones whose addresses are taken.
constexpr std::size_t members_read_max = 100'000;

}  // namespace

void PartitionHealing::on_tick(TimePoint now, Effects& out) {
    context_.lost.remove_lost_before(now - context_.config.heal_retention);
    context_.former.remove_lost_before(now - context_.config.heal_retention);
    if (context_.is_leaving || is_looking_) return;
    if (const LostMember* const lost = seen_alone_ ? context_.lost.find(*seen_alone_) : nullptr)
        return look_at(now, *lost, out);
    seen_alone_.reset();
    if (is_our_turn(now)) try_one(now, out);
}

// The larger the remaining cluster, the less often each of its members tries (Serf's reconnect
// shares the work in the same way).
bool PartitionHealing::is_our_turn(TimePoint now) {
    const std::size_t due = context_.lost.due(now);
    return due > 0 && context_.rng.below(context_.members.live_count()) < attempts_per_lost_member * due;
}

void PartitionHealing::try_one(TimePoint now, Effects& out) {
    const std::size_t read_per_pick = context_.members.size() + context_.lost.answered();
    for (std::size_t read = 0; read < members_read_max; read += read_per_pick) {
        LostMember* lost = context_.lost.pick(now, now - recent, context_.rng);
        if (lost == nullptr) return;
        lost->next_try = now + pause_after(now - lost->lost);
        if (!has_replacement(*lost)) return look_at(now, *lost, out);
    }
}

void PartitionHealing::look_at(TimePoint now, const LostMember& lost, Effects& out) {
    context_.counters.count<&Stats::heal_attempts>();
    context_.log.debug("Trying to find a lost member again",
                       {{"node", lost.name}, {"address", lost.address}});
    out.push(StartLook{.to = lost.address, .name = lost.name});
    is_looking_ = true;
    looked_ = now;
}

Duration PartitionHealing::pause_after(Duration lost_for) const {
    return std::max(context_.config.heal_interval, std::min(lost_for / pauses_per_absence, pause_max));
}

// A look costs a stranger its state or a line in its log. With this pause, all our members together
// look as rarely as two would.
void PartitionHealing::spare_stranger(std::string_view name) {
    const LostMember* const lost = context_.lost.find(name);
    if (lost == nullptr) return;
    const auto shares = std::max<std::size_t>(1, context_.members.live_count() / attempts_per_lost_member);
    const Duration pause = pause_after(looked_ - lost->lost);
    const Duration shared = std::min(pause * static_cast<std::int64_t>(shares), stranger_pause_max);
    context_.lost.postpone(name, looked_ + std::max(pause, shared));
}

// Typically the lost member itself, restarted under another name.
bool PartitionHealing::has_replacement(const LostMember& lost) {
    const Member* successor = context_.members.find_live(lost.address);
    if (successor == nullptr) return false;
    if (successor->has_answered || context_.is_self(successor->name())) context_.lost.remove(lost.name);
    return true;
}

void PartitionHealing::on_look(const SocketAddress& address, std::string_view name, LookVerdict verdict,
                               Effects& out) {
    is_looking_ = false;
    const bool is_second_look = std::exchange(seen_alone_, std::nullopt).has_value();
    if (context_.is_leaving || verdict == LookVerdict::no_answer) return;
    if (verdict == LookVerdict::alone && !is_second_look) {
        seen_alone_ = name;
        return;
    }
    if (verdict != LookVerdict::ours && verdict != LookVerdict::alone) spare_stranger(name);
    if (verdict == LookVerdict::refused) return;
    if (verdict == LookVerdict::ambiguous) return advise_join(address, name);
    if (verdict == LookVerdict::foreign) {
        return context_.log.info("The address of a lost member now belongs to a node of another cluster",
                                 {{"node", name}, {"address", address}});
    }
    context_.log.info("Found a lost member again", {{"node", name}, {"address", address}});
    out.push(StartPushPull{.to = address, .name = std::string(name), .is_join = true});
}

// One line stands for all members that were lost before it.
void PartitionHealing::advise_join(const SocketAddress& address, std::string_view name) {
    const LostMember* const lost = context_.lost.find(name);
    if (lost == nullptr || lost->lost <= advised_) return;
    advised_ = looked_;
    context_.log.warn("not joining the lost member {node} at {address}: {error}",
                      {{"node", name}, {"address", address}, {"error", staying_apart_from(address)}});
}

void PartitionHealing::on_joined_alone() {
    const auto is_stranger = [&](MemberId id) {
        const Member& member = context_.members[id];
        return id != context_.self && !context_.former.contains(member.name(), member.address());
    };
    if (std::ranges::none_of(context_.members.live(), is_stranger)) return;
    context_.lost.remove_lost_before(TimePoint::max());
    context_.former.remove_lost_before(TimePoint::max());
}

}  // namespace memberlist::core
