// EventReaders: the queues of a node's open EventStreams. It holds only weak pointers to them.
// Thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "api/event_queue.hpp"
#include "base/fork.hpp"
#include "base/logger.hpp"
#include "base/rate_limit.hpp"

namespace memberlist::api {

class EventReaders {
public:
    // Registers a queue. If end() has been called already, the queue is ended at once.
    void add(const std::shared_ptr<EventQueue>& queue);
    // Adds the event to every queue. Returns how many events the queues have dropped to make room.
    std::uint64_t push(const EventQueue::Record& record);
    // Warns at most once a minute. For the engine's thread.
    void warn_of_drop(TimePoint now, const Logger& log);
    // Ends all queues, because the node has stopped.
    void end() { end_each(&EventQueue::end); }
    // Ends all queues without calling their waiting readers, because the application's context is
    // being destroyed (see EngineListener::on_abandoned()).
    void abandon() { end_each(&EventQueue::abandon); }

private:
    void end_each(void (EventQueue::*end_queue)());

    RateLimit warnings_{1, std::chrono::minutes(1)};
    Mutex mutex_;  // guards the members below
    std::vector<std::weak_ptr<EventQueue>> queues_;
    bool has_ended_ = false;
};

}  // namespace memberlist::api
