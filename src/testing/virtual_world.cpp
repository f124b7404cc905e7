#include "testing/virtual_world.hpp"

#include <algorithm>

#include "base/overloaded.hpp"

namespace memberlist::testing {

// The time of day is derived from virtual time, so it is the same whenever a test is repeated.
std::chrono::system_clock::time_point VirtualWorld::time_of_day() const {
    using namespace std::chrono;
    constexpr sys_days first_day{year{2024} / January / 1};
    return first_day + duration_cast<system_clock::duration>(world_.now().time_since_epoch() - set_back_);
}

void VirtualWorld::post(sim::HostId host, Completion<> task) {
    if (world_.now_at(host) > world_.now() || held_.contains(host)) {
        held_[host].tasks.push_back(std::move(task));
    } else {
        tasks_.emplace_back(host, std::move(task));
    }
    if (is_busy_) return;
    const Busy busy(is_busy_);
    run_tasks();
}

void VirtualWorld::pause(sim::HostId host, Duration duration) {
    if (!world_.host(host).is_running()) return;
    const TimePoint end = world_.now() + duration;
    Pause& pause = pauses_[host];
    pause.end = std::max(pause.end, end);
    world_.pause(host);
    world_.call_at(end, [this, host] {
        const auto current = pauses_.find(host);
        if (current != pauses_.end() && current->second.end <= world_.now()) end_pause(host);
    });
}

// The process is resumed by a queued task, not directly, because it takes a step when it resumes,
// and steps must not nest.
void VirtualWorld::end_pause(sim::HostId host) {
    auto ended = pauses_.extract(host);
    if (ended.empty()) return;
    Pause& pause = ended.mapped();
    for (Report& report : pause.reports) reports_.emplace_back(host, std::move(report));
    // The tasks that the pause held back go to the front of the queue, because they are older than
    // any task for this host that is still queued.
    for (; !pause.tasks.empty(); pause.tasks.pop_back())
        tasks_.emplace_front(host, std::move(pause.tasks.back()));
    tasks_.emplace_front(host, [this, host](std::error_code) {
        deliver();
        // A callback may have paused the host again.
        if (!pauses_.contains(host)) world_.resume(host);
    });
}

bool VirtualWorld::advance(TimePoint end) {
    const Busy busy(is_busy_);
    deliver();
    run_tasks();
    const bool has_happened = world_.advance(end);
    deliver();
    run_tasks();
    return has_happened;
}

void VirtualWorld::run_tasks() {
    while (!tasks_.empty()) {
        auto [host, task] = std::move(tasks_.front());
        tasks_.pop_front();
        if (const auto pause = pauses_.find(host); pause != pauses_.end()) {
            pause->second.tasks.push_back(std::move(task));
            continue;
        }
        task({});
        deliver();
    }
    schedule_held_tasks();
}

// Schedules the tasks that wait for a busy node (sim::World::spend()). They run one nanosecond
// after the node's work ends, so that the node first reads the input that arrived meanwhile.
void VirtualWorld::schedule_held_tasks() {
    for (auto& [host, held] : held_) {
        if (std::exchange(held.is_scheduled, true)) continue;
        world_.call_at(world_.now_at(host) + Duration(1), [this, id = host] {
            for (Completion<>& task : held_.at(id).tasks) tasks_.emplace_back(id, std::move(task));
            held_.erase(id);
        });
    }
}

void VirtualWorld::deliver() {
    while (!reports_.empty()) {
        auto [host, report] = std::move(reports_.front());
        reports_.pop_front();
        const auto node = nodes_.find(host);
        if (node == nodes_.end()) continue;
        if (const auto pause = pauses_.find(host); pause != pauses_.end()) {
            pause->second.reports.push_back(std::move(report));
            continue;
        }
        std::visit(Overloaded{
                       [&, host = host](endpoint::Announce& event) {
                           node->second->on_event(event, world_.process(host).state().members);
                       },
                       [&](endpoint::Finish& finish) { node->second->on_finish(std::move(finish)); },
                       [&](endpoint::KeptReport& kept) { node->second->on_kept(kept); },
                   },
                   report);
    }
}

void VirtualWorld::on_action(sim::HostId host, const endpoint::Action& action, BytesView datagram) {
    // This copy keeps the handler alive, in case the handler replaces itself during the call.
    const auto watcher = on_packet_;
    if (const auto* sent = std::get_if<endpoint::SendDatagram>(&action);
        sent != nullptr && watcher && *watcher)
        (*watcher)({.from = world_.host(host).address, .to = sent->to, .bytes = datagram});
    if (!nodes_.contains(host)) return;
    std::visit(Overloaded{
                   [&](const endpoint::Announce& event) { reports_.emplace_back(host, event); },
                   [&](const endpoint::Finish& finish) { reports_.emplace_back(host, finish); },
                   [&](const endpoint::KeptReport& kept) { reports_.emplace_back(host, kept); },
                   [](const auto&) {},
               },
               action);
}

void VirtualWorld::on_step(sim::HostId host) {
    const auto node = nodes_.find(host);
    if (node != nodes_.end()) node->second->on_step(world_.process(host).state(), 0);
}

}  // namespace memberlist::testing
