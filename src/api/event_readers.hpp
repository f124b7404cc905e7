// EventReaders: the queues of a node's open EventStreams. It keeps none of them alive. Thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "api/event_queue.hpp"
#include "base/fork.hpp"

namespace memberlist::api {

class EventReaders {
public:
    // After end(), the queue ends at once.
    void add(const std::shared_ptr<EventQueue>& queue);
    // Returns how many events the queues have dropped to make room.
    std::uint64_t push(const EventQueue::Record& record);
    // The node has stopped.
    void end() { end_each(&EventQueue::end); }
    // See EngineListener::on_abandoned().
    void abandon() { end_each(&EventQueue::abandon); }

private:
    void end_each(void (EventQueue::*end_queue)());

    Mutex mutex_;  // guards the members below
    std::vector<std::weak_ptr<EventQueue>> queues_;
    bool has_ended_ = false;
};

}  // namespace memberlist::api
