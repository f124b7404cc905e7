#include "memberlist/event_stream.hpp"

#include <utility>

#include "api/event_queue.hpp"

namespace memberlist {

std::optional<Executor> detail::given_executor(const EventStream& events) {
    return events.queue_->given_executor();
}

Result<EventRecord> EventStream::next(Duration timeout) { return queue_->next(timeout); }
std::optional<EventRecord> EventStream::try_next() { return queue_->try_next(); }
ReadId EventStream::reserve() { return queue_->reserve(); }
void EventStream::start_next(ReadId id, Completion<EventRecord> done) {
    queue_->start_next(id, std::move(done));
}
void EventStream::start_next(Completion<EventRecord> done) { start_next(reserve(), std::move(done)); }
void EventStream::start_wait(ReadId id, Completion<> ready) { queue_->start_wait(id, std::move(ready)); }
void EventStream::cancel_next(ReadId id) { queue_->cancel_next(id); }
std::uint64_t EventStream::dropped() const { return queue_->dropped(); }

}  // namespace memberlist
