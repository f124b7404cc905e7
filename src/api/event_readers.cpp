#include "api/event_readers.hpp"

#include <utility>

namespace memberlist::api {

void EventReaders::add(const std::shared_ptr<EventQueue>& queue) {
    const std::lock_guard lock(mutex_);
    if (has_ended_) return queue->end();
    queues_.push_back(queue);
}

// The queues are called without our lock held, because they call the application's readers.
std::uint64_t EventReaders::push(const EventQueue::Record& record) {
    std::vector<std::shared_ptr<EventQueue>> open;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(queues_, [&](const auto& queue) {
            auto held = queue.lock();
            if (held == nullptr) return true;
            open.push_back(std::move(held));
            return false;
        });
    }
    std::uint64_t dropped = 0;
    for (const auto& queue : open) dropped += queue->push(record);
    return dropped;
}

void EventReaders::warn_of_drop(TimePoint now, const Logger& log) {
    if (!warnings_.take(now)) return;
    log.warn(
        "an EventStream is full, and has dropped its oldest events; read it faster, or raise its "
        "EventStreamLimits");
}

void EventReaders::end_each(void (EventQueue::*end_queue)()) {
    std::vector<std::weak_ptr<EventQueue>> queues;
    {
        const std::lock_guard lock(mutex_);
        has_ended_ = true;
        queues.swap(queues_);
    }
    for (const auto& weak : queues) {
        if (const auto queue = weak.lock()) std::invoke(end_queue, *queue);
    }
}

}  // namespace memberlist::api
