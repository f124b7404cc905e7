#include "serf/previous_members.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace memberlist::serf {

PreviousMembers::PreviousMembers(const Snapshot& snapshot, const std::string& ourselves,
                                 Duration reconnect_timeout, Rng rng)
    : reconnect_timeout_(reconnect_timeout), rng_(rng) {
    std::vector<SnapshotMember> members;
    for (const bool has_failed : {false, true}) {
        for (const auto& [name, address] : has_failed ? snapshot.failed : snapshot.nodes) {
            if (name != ourselves)
                members.push_back({name, address, snapshot.answered.contains(name), has_failed});
        }
    }
    rng_.shuffle(std::span(members));
    std::ranges::stable_sort(members, {}, [](const SnapshotMember& member) {
        return std::pair(!member.has_answered, member.has_failed);
    });
    waiting_.assign(std::make_move_iterator(members.begin()), std::make_move_iterator(members.end()));
}

void PreviousMembers::clear() {
    waiting_.clear();
    tried_.clear();
}

PreviousMembers::Step PreviousMembers::next(TimePoint now, const MemberTable& known,
                                            const RecentIntents& intents, bool has_seeds) {
    constexpr std::size_t checked_per_step = 1'000;
    if (waiting_.empty()) return end_round(now, known);
    Step step;
    const bool is_alone = known.present() <= 1;
    step.is_last_resort = round_ == 1 && is_alone && !has_seeds;
    // The first member that answers tells us who has left.
    const bool is_first_step = round_ == 0 && is_alone && tried_.empty();
    const std::size_t dialed_per_step = step.is_last_resort || is_first_step ? 1 : 8;
    for (std::size_t i = 0; i < checked_per_step && !waiting_.empty(); ++i, waiting_.pop_front()) {
        if (step.to_dial.size() == dialed_per_step) break;
        const SnapshotMember& member = waiting_.front();
        if (known.find(member.name) != nullptr) continue;
        if (intents.has_left(member.name)) {
            step.snapshot_lines += snapshot_line_to_forget(member.name) + '\n';
            continue;
        }
        // The members of a cluster take turns, as in Membership::reconnect().
        if (round_ == 0 || rng_.below(known.present()) == 0) step.to_dial.push_back(member);
        tried_.push_back(member);
    }
    // It was probably restarted under another name. Go would log a warning for each of our pings.
    std::erase_if(step.to_dial, [&](const SnapshotMember& member) {
        const auto address = SocketAddress::parse(member.address);
        return address && std::ranges::any_of(known.list(MemberKind::alive), [&](const MemberRecord* other) {
                   return other->member.address == *address;
               });
    });
    return step;
}

PreviousMembers::Step PreviousMembers::end_round(TimePoint now, const MemberTable& known) {
    constexpr Duration longest_pause = std::chrono::seconds(30);
    // Every restart renews the timeout, so the snapshot could grow forever.
    constexpr std::size_t failed_max = 1'024;
    Step step;
    step.pause = std::exchange(pause_, std::min(2 * pause_, longest_pause));
    if (known.present() > 1) {
        std::erase_if(tried_, [&](const SnapshotMember& member) {
            return !member.has_failed || !member.has_answered || known.find(member.name) != nullptr;
        });
        if (!company_since_) company_since_ = now;
        const std::size_t kept = now - *company_since_ > reconnect_timeout_ ? 0 : failed_max;
        for (; tried_.size() > kept; tried_.pop_back())
            step.snapshot_lines += snapshot_line_to_forget(tried_.back().name) + '\n';
    }
    waiting_.swap(tried_);
    ++round_;
    return step;
}

std::string PreviousMembers::lines(const MemberTable& known) const {
    std::string lines;
    for (const auto* const members : {&tried_, &waiting_}) {
        for (const SnapshotMember& member : *members) {
            if (known.find(member.name) == nullptr) lines += snapshot_line(member) + '\n';
        }
    }
    return lines;
}

}  // namespace memberlist::serf
