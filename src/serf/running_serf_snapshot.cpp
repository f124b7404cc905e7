// The snapshot of a running Serf node, and the members that it names. On the node's thread.
#include "serf/running_serf.hpp"

namespace memberlist::serf {

void RunningSerf::add_to_snapshot(const std::string& lines) {
    if (!rejoins_after_leave_ && lines.starts_with(snapshot_leave)) previous_.clear();
    snapshot_.append(lines);
    schedule_snapshot();
}

void RunningSerf::schedule_snapshot() {
    const auto pause = snapshot_.next_step();
    if (!pause || has_snapshot_timer_) return;
    Completion<> step = [self = shared_from_this()](std::error_code error) {
        if (error == Errc::shutting_down) return;
        self->has_snapshot_timer_ = false;
        if (error) return;  // no memory for a timer; the next line tries again
        self->snapshot_.step([&](std::string& last) { return self->next_snapshot_part(last); });
        self->schedule_snapshot();
    };
    has_snapshot_timer_ = true;
    try {
        node_->start_timer(*pause, std::move(step));
    } catch (const std::bad_alloc&) {
        has_snapshot_timer_ = false;
        throw;
    }
}

std::string RunningSerf::next_snapshot_part(std::string& last) {
    return look([&](const Core& core) {
        std::string lines = last.empty() ? previous_.lines(core.context().members) : std::string();
        lines += core.next_snapshot_part(last);
        if (last.empty() && core.is_leaving()) lines.append(snapshot_leave).append("\n");
        return lines;
    });
}

void RunningSerf::join_previous_after(Duration pause) {
    node_->start_timer(pause, [self = shared_from_this()](std::error_code error) {
        if (!error) self->join_previous();
    });
}

// Returns to the cluster of our last run. The others remember us, so nothing is announced.
//
// As in Go, a node that has nothing else joins whoever is at the address of a living member. In all
// other cases the member has to answer to its name first. Unlike joins, these pings do not hold up
// the attempts to join the seeds.
void RunningSerf::join_previous() {
    if (previous_.empty() || look([](const Core& core) { return core.is_leaving(); })) return;
    const auto step = look([this](const Core& core) {
        return previous_.next(now(), core.context().members, core.recent_intents());
    });
    if (!step.snapshot_lines.empty()) add_to_snapshot(step.snapshot_lines);
    const bool has_nothing_else = !has_seeds_ && node_->member_count() <= 1;
    const auto open = std::make_shared<std::size_t>(1);
    const auto done = [self = shared_from_this(), open, pause = step.pause] {
        if (--*open == 0) self->join_previous_after(pause);
    };
    std::vector<std::string> unchecked;
    for (const SnapshotMember& member : step.to_dial) {
        const auto address = SocketAddress::parse(member.address);
        if (address && (member.has_failed || !has_nothing_else)) {
            ++*open;
            reconnect({member.name, *address}, done);
        } else {
            unchecked.push_back(seed_of(member.name, member.address));
        }
    }
    if (unchecked.empty()) return done();
    node_->start_join(std::move(unchecked), no_timeout,
                      [done](std::error_code, const JoinSummary&) { done(); });
}

}  // namespace memberlist::serf
