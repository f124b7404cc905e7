#include "core/sync/reconnector.hpp"

#include <algorithm>

#include "base/backoff.hpp"

namespace memberlist::core {

namespace {

// Attempts per lost member and interval, by all members together that miss it.
constexpr std::size_t attempts_per_lost_member = 2;

}  // namespace

// --- the list ------------------------------------------------------------------------------------

void Reconnector::attach(TimePoint now, const LayerConfig& config) {
    interval_ = config.reconnect_interval;
    has_seeds_ = config.has_seeds;
    context_.lost = LostMembers(context_.config.lost_members_max, context_.config.hash_key);
    // Seeds get a head start. Usually they name all previous members, and none has to be dialed.
    TimePoint due = now + (has_seeds_ ? 1s : 0s);
    wake_at(due);
    for (const PreviousMember& member : config.previous) {
        if (context_.lost.size() == context_.config.lost_members_max) break;
        if (context_.members.find(member.name) || (member.has_failed && !member.has_answered)) continue;
        context_.lost.add(
            {.name = member.name,
             .address = member.address,
             .lost = now,
             .has_answered = member.has_answered,
             .next_try = due,
             .origin = member.has_failed ? LostOrigin::failed_before : LostOrigin::alive_before},
            context_.rng);
        due += Duration(1);  // keeps their order
    }
}

void Reconnector::forget_the_long_lost(TimePoint now) {
    const TimePoint oldest = now - context_.config.heal_retention;
    context_.former.remove_lost_before(oldest);
    if (context_.layer == nullptr) return context_.lost.remove_lost_before(oldest);
    context_.lost.remove_if([&](const LostMember& lost) {
        // A member that was alive may have left while we were down.
        const bool is_done =
            lost.origin == LostOrigin::alive_before && !is_urgent(lost) && !open_checks_.contains(lost.name);
        return is_done || is_given_up(lost);
    });
}

bool Reconnector::is_given_up(const LostMember& lost) const {
    return context_.layer != nullptr && context_.layer->has_given_up(lost.name);
}

void Reconnector::on_joined_alone() {
    const auto is_stranger = [&](MemberId id) {
        const Member& member = context_.members[id];
        return id != context_.self && !context_.former.contains(member.name(), member.address());
    };
    if (std::ranges::none_of(context_.members.live(), is_stranger)) return;
    context_.lost.remove_if([](const LostMember& lost) { return !lost.is_previous(); });
    context_.former.remove_lost_before(TimePoint::max());
}

// --- whom to try, and when -----------------------------------------------------------------------

void Reconnector::on_tick(TimePoint now, Effects& out) {
    forget_the_long_lost(now);
    on_urgent_due(now, out);
    if (!context_.is_leaving && open_checks_.empty()) take_turn(now, out);
}

// The larger the remaining cluster, the less often each of its members tries.
void Reconnector::take_turn(TimePoint now, Effects& out) {
    constexpr Duration recent = std::chrono::hours(1);
    constexpr std::size_t members_read_max = 100'000;  // to find the addresses that are taken
    const std::size_t due = context_.lost.due(now);
    if (due == 0 || context_.rng.below(context_.members.live_count()) >= attempts_per_lost_member * due)
        return;
    const std::size_t read_per_pick = context_.members.size() + context_.lost.answered();
    for (std::size_t read = 0; read < members_read_max; read += read_per_pick) {
        LostMember* const lost = context_.lost.pick(now, now - recent, context_.rng);
        if (lost == nullptr || try_member(now, *lost, out)) return;
    }
}

bool Reconnector::is_urgent(const LostMember& lost) const {
    return lost.was_alone || (lost.is_previous() && (lost.tries == 0 || !context_.has_company()));
}

// The attempts begin one after the other, because the first that succeeds usually spares the rest.
void Reconnector::on_urgent_due(TimePoint now, Effects& out) {
    constexpr std::size_t open_checks_max = 32;
    if (context_.is_leaving || open_checks_.size() >= open_checks_max) return;
    const LostMember* next = nullptr;
    for (const LostMember& lost : context_.lost.all()) {
        if ((next == nullptr || lost.next_try < next->next_try) && is_urgent(lost) &&
            !open_checks_.contains(lost.name))
            next = &lost;
    }
    if (next == nullptr) return;
    if (next->next_try > now) return wake_at(next->next_try);
    wake_at(now + shortcut_timeout(context_.config));
    if (!is_joining_) try_member(now, *context_.lost.find(next->name), out);
}

void Reconnector::wake_at(TimePoint time) {
    context_.timers.cancel(urgent_timer_);
    urgent_timer_ = context_.timers.schedule(time, {TimerKind::reconnect_urgent, 0});
}

// Returns false if the member is not worth a dial; it may be forgotten then.
bool Reconnector::try_member(TimePoint now, LostMember& lost, Effects& out) {
    ++lost.tries;
    lost.next_try = now + pause_after(now, lost);
    // Typically the lost member itself, restarted under another name.
    const Member* const heir = context_.members.find_live(lost.address);
    const bool is_replaced = heir != nullptr && (heir->has_answered || context_.is_self(heir->name()));
    if (is_replaced || is_given_up(lost)) {
        context_.lost.remove(lost.name);
        return false;
    }
    if (heir != nullptr) return false;
    context_.counters.count<&Stats::heal_attempts>();
    context_.log.debug("Trying to find a lost member again",
                       {{"node", lost.name}, {"address", lost.address}});
    out.push(StartPushPull{lost.address, lost.name, PushPullPurpose::check});
    open_checks_.insert(lost.name);
    return true;
}

// Serf keeps its interval however long a member has been away, as in Go.
Duration Reconnector::pause_after(TimePoint now, const LostMember& lost) {
    constexpr int pauses_per_absence = 20;
    constexpr Duration pause_max = std::chrono::minutes(5);
    if (lost.is_previous() && !context_.has_company())
        return jittered(Backoff().after(lost.tries), context_.rng);
    if (context_.layer != nullptr) return interval_;
    return std::max(interval_, std::min((now - lost.lost) / pauses_per_absence, pause_max));
}

// --- what an attempt has found -------------------------------------------------------------------

void Reconnector::on_checked(TimePoint now, const StartPushPull& check, LookVerdict verdict, Effects& out) {
    open_checks_.erase(check.name);
    LostMember* const lost = context_.lost.find(check.name);
    // Only first attempts follow each other without a pause, as in Go.
    wake_at(lost != nullptr && lost->tries == 1 ? now : now + shortcut_timeout(context_.config));
    if (lost == nullptr || lost->address != check.to || context_.is_leaving || is_given_up(*lost)) return;
    if (!may_join(*lost, verdict)) return stay_apart(now, *lost, verdict);
    const auto is_untried = [&](const LostMember& other) {
        return other.is_previous() &&
               (other.tries == 0 || (other.tries == 1 && open_checks_.contains(other.name)));
    };
    const bool is_last_resort = verdict == LookVerdict::foreign;
    // Another attempt may change the verdict, so this one does not count.
    if (is_joining_ || (is_last_resort && std::ranges::any_of(context_.lost.all(), is_untried))) {
        --lost->tries;
        if (!is_last_resort) lost->next_try = now;
        return;
    }
    lost->was_alone = false;
    context_.log.info(is_last_resort ? "No previous member was found; joining the node at the address of one"
                                     : "Found a lost member again",
                      {{"node", check.name}, {"address", check.to}});
    out.push(StartPushPull{check.to, check.name, PushPullPurpose::reconnect});
    is_joining_ = true;
    is_join_doubtful_ = verdict != LookVerdict::ours && verdict != LookVerdict::alone;
}

void Reconnector::on_join_over() {
    is_joining_ = false;
    // If this is another cluster, we must not lead the other members of the previous run into it.
    if (is_join_doubtful_ && context_.has_company())
        context_.lost.remove_if([](const LostMember& lost) { return lost.is_previous(); });
}

// A node that has only its snapshot cannot know who has joined its cluster meanwhile. If it has no
// seeds either, and has found nobody, it takes whoever is at a member's address, as Go always does.
bool Reconnector::may_join(const LostMember& lost, LookVerdict verdict) const {
    const bool has_only_snapshot = lost.is_previous() && !context_.has_company();
    switch (verdict) {
        case LookVerdict::ours: return true;
        case LookVerdict::alone: return lost.was_alone || (lost.is_previous() && lost.tries == 1);
        case LookVerdict::ambiguous: return has_only_snapshot;
        case LookVerdict::foreign:
            return has_only_snapshot && !has_seeds_ && lost.origin == LostOrigin::alive_before &&
                   lost.tries == 2;
        case LookVerdict::refused:
        case LookVerdict::no_answer: break;
    }
    return false;
}

void Reconnector::stay_apart(TimePoint now, LostMember& lost, LookVerdict verdict) {
    // A node without peers may have just restarted for another cluster.
    lost.was_alone = verdict == LookVerdict::alone;
    if (lost.was_alone) lost.next_try = now + std::min(interval_, settling_time);
    if (verdict == LookVerdict::no_answer || is_urgent(lost)) return;
    // An attempt costs a stranger its state or a line in its log, so all our members together try
    // as rarely as two would. Not too rarely: the others may be Go nodes, and the stranger a proxy.
    const auto shares = static_cast<std::int64_t>(context_.members.live_count() / attempts_per_lost_member);
    if (shares > 1)
        lost.next_try = now + std::min<Duration>(pause_after(now, lost) * shares, std::chrono::hours(1));
    if (verdict == LookVerdict::foreign) {
        context_.log.info("The address of a lost member now belongs to a node of another cluster",
                          {{"node", lost.name}, {"address", lost.address}});
    }
    // One line stands for all members that were lost before it.
    if (verdict != LookVerdict::ambiguous || lost.lost <= advised_) return;
    advised_ = now;
    context_.log.warn(
        "not joining the lost member {node} at {address}: {error}",
        {{"node", lost.name}, {"address", lost.address}, {"error", staying_apart_from(lost.address)}});
}

}  // namespace memberlist::core
