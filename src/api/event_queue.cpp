#include "api/event_queue.hpp"

#include <algorithm>
#include <new>
#include <tuple>
#include <utility>

#include "base/call_back.hpp"
#include "base/overloaded.hpp"

namespace memberlist::api {

namespace {

// Longer waits could overflow the clock's range, so they have no deadline.
constexpr Duration as_good_as_forever = std::chrono::hours(24 * 365);

}  // namespace

EventQueue::EventQueue(EventStreamLimits limits, IsNodesThread is_nodes_thread, CheckProcess check_process,
                       Warn warn_of_plain_handler)
    : limits_{.events = std::max<std::size_t>(limits.events, 1), .bytes = limits.bytes},
      is_nodes_thread_(std::move(is_nodes_thread)),
      check_process_(std::move(check_process)),
      warn_of_plain_handler_(std::move(warn_of_plain_handler)) {}

std::size_t EventQueue::push(const Record& record) {
    const auto keep_alive = shared_from_this();
    std::vector<Record> gone;  // destroyed after the lock is released
    Lock lock(mutex_);
    if (is_ended_) return 0;
    const std::size_t bytes = bytes_of(record->event);
    while (!waiting_.empty() && (waiting_.size() == limits_.events || bytes_ + bytes > limits_.bytes))
        gone.push_back(take());
    dropped_ += gone.size();
    waiting_.push_back(record);
    bytes_ += bytes;
    changed_.notify_one();
    serve(lock);
    return gone.size();
}

void EventQueue::end() {
    const auto keep_alive = shared_from_this();
    Lock lock(mutex_);
    is_ended_ = true;
    changed_.notify_all();
    serve(lock);
}

void EventQueue::abandon() {
    const auto keep_alive = shared_from_this();
    Lock lock(mutex_);
    is_ended_ = true;
    changed_.notify_all();
    while (!readers_.empty()) {
        std::optional<Reader> reader = take_reader(readers_.begin());
        lock.unlock();
        reader.reset();
        lock.lock();
    }
}

// In the child of a fork, the node's thread calls neither end() nor the rest of serve().
Result<void> EventQueue::end_if_left_behind() {
    Result<void> here = check_process_ ? check_process_() : Result<void>();
    if (here) return here;
    const Lock lock(mutex_);
    if (!std::exchange(is_ended_, true)) is_serving_ = false;
    return here;
}

EventQueue::Record EventQueue::take() {
    Record oldest = std::move(waiting_.front());
    waiting_.pop_front();
    bytes_ -= bytes_of(oldest->event);
    return oldest;
}

EventQueue::Reader EventQueue::take_reader(Readers::iterator reader) {
    Reader taken = std::move(*reader);
    readers_.erase(reader);
    if (readers_.empty()) itself_.reset();  // the caller holds a reference
    return taken;
}

Result<EventRecord> EventQueue::next(Duration timeout) {
    if (timeout < Duration::zero())
        return Error{Errc::invalid_argument, "the timeout of an event cannot be below zero"};
    const Result<void> here = end_if_left_behind();
    Record record;
    {
        Lock lock(mutex_);
        if (!is_ready() && is_nodes_thread_())
            return Error{Errc::would_deadlock,
                         "no event can come while this thread waits; use try_next() or Config::on_event"};
        const auto ready = [this] { return is_ready(); };
        if (timeout == Duration::zero() || timeout > as_good_as_forever) {
            changed_.wait(lock, ready);
        } else if (!changed_.wait_for(lock, timeout, ready)) {
            return Errc::timed_out;
        }
        if (waiting_.empty()) return here ? Error(Errc::shutting_down) : here.error();
        record = take();
    }
    return *record;
}

std::optional<EventRecord> EventQueue::try_next() {
    Record record;
    {
        const Lock lock(mutex_);
        if (waiting_.empty()) return std::nullopt;
        record = take();
    }
    return *record;
}

ReadId EventQueue::reserve() {
    const Lock lock(mutex_);
    return static_cast<ReadId>(++last_reader_);
}

void EventQueue::start_next(ReadId id, Completion<EventRecord> done) { start(id, std::move(done)); }
void EventQueue::start_wait(ReadId id, Completion<> ready) { start(id, std::move(ready)); }

void EventQueue::start(ReadId id, Done done) {
    const auto keep_alive = shared_from_this();
    std::ignore = end_if_left_behind();
    Reader reader{id, std::move(done)};
    Lock lock(mutex_);
    const auto is_it = [id](const Reader& other) { return other.id == id; };
    if (std::any_of(readers_.begin(), readers_.end(), is_it)) {
        lock.unlock();
        return tell(reader, Errc::invalid_argument, nullptr);
    }
    readers_.push_back(std::move(reader));
    itself_ = keep_alive;
    serve(lock);
}

// Serves waiting readers, one call at a time. A completion that starts another read is served by
// the loop already running, so calls do not nest.
void EventQueue::serve(Lock& lock) {
    if (is_serving_) return;
    is_serving_ = true;
    // A completion that start_next() calls at once may throw to the caller of start_next().
    const auto end_serving = [&lock](EventQueue* queue) {
        if (!lock.owns_lock()) lock.lock();
        queue->is_serving_ = false;
    };
    const std::unique_ptr<EventQueue, decltype(end_serving)> at_end(this, end_serving);
    while (!readers_.empty() && is_ready()) {
        Reader reader = take_reader(readers_.begin());
        const bool is_over = waiting_.empty();
        const bool takes = std::holds_alternative<Completion<EventRecord>>(reader.done);
        const Record record = takes && !is_over ? take() : nullptr;
        lock.unlock();
        try {
            tell(reader, is_over ? make_error_code(Errc::shutting_down) : std::error_code(), record);
        } catch (const std::bad_alloc&) {
            // The reader's completion ran out of memory. Go on, so that the other readers are
            // served.
        }
        lock.lock();
    }
}

void EventQueue::tell(Reader& reader, std::error_code error, const Record& record) {
    std::visit(Overloaded{
                   [&](Completion<EventRecord>& done) {
                       EventRecord copy;
                       try {
                           if (record) copy = *record;
                       } catch (const std::bad_alloc&) {
                           error = Errc::limit_exceeded;
                       }
                       call_back([&] { done(error, std::move(copy)); });
                   },
                   [&](Completion<>& ready) { call_back([&] { ready(error); }); },
               },
               reader.done);
}

void EventQueue::cancel_next(ReadId id) {
    const auto keep_alive = shared_from_this();
    Lock lock(mutex_);
    const auto found = std::find_if(readers_.begin(), readers_.end(),
                                    [id](const Reader& reader) { return reader.id == id; });
    if (found == readers_.end()) return;
    Reader reader = take_reader(found);
    lock.unlock();
    tell(reader, Errc::operation_canceled, nullptr);
}

std::uint64_t EventQueue::dropped() const {
    const Lock lock(mutex_);
    return dropped_;
}

}  // namespace memberlist::api

namespace memberlist {

void detail::warn_of_plain_handler(const EventStream& events) { events.queue_->warn_of_plain_handler(); }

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
