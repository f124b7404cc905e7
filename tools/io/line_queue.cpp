#include "io/line_queue.hpp"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <new>
#include <utility>

#include "base/start_thread.hpp"
#include "io/standard_streams.hpp"

namespace memberlist::tools {

namespace {

using SteadyTime = std::chrono::steady_clock::time_point;

// If a write takes longer than this, its reader counts as stalled.
constexpr std::chrono::seconds stalled_after{1};

// One entry of the queue: either finished text, or a function that makes the text just before it is
// written.
struct Order {
    std::string text;
    LineQueue::MakeLines make;  // null: `text` is complete
    LineClock::Time time;
    std::size_t bytes = 0;
};

}  // namespace

struct LineQueue::State {
    explicit State(Config config_) : config(std::move(config_)) {}

    void write_lines();
    bool wait_for_turn(std::unique_lock<std::mutex>& lock, std::size_t bytes);
    bool write(std::unique_lock<std::mutex>& lock, const std::string& line);
    void report(const std::error_code& error) const;
    bool has_room();
    void add(std::size_t bytes, Order order);
    Order take();
    void report_drops();
    std::size_t unwritten() const { return lines.size() + dropped + (is_writing ? 1 : 0); }

    std::mutex mutex;  // guards the members below
    std::condition_variable changed;
    Config config;
    LineClock clock;
    std::deque<Order> lines;
    std::size_t held_bytes = 0;  // the memory of `lines`
    // The time by which the rate limit allows all bytes that were written so far.
    SteadyTime paid_until{};
    std::size_t dropped = 0;
    bool is_held = false;
    bool is_writing = false;
    SteadyTime write_began{};
    bool is_failing = false;  // the last write failed; changed by the thread only
    bool is_closed = false;   // the queue was destroyed
};

namespace {

// Returns the text of `order`, or an empty text if there is no memory to make it.
std::string make_lines(Order order) {
    if (!order.make) return std::move(order.text);
    try {
        return order.make(order.time);
    } catch (const std::bad_alloc&) {
        return {};
    }
}

}  // namespace

void LineQueue::State::write_lines() {
    std::unique_lock lock(mutex);
    while (true) {
        changed.wait(lock, [this] { return is_closed || (!lines.empty() && !is_held); });
        if (is_closed) return;
        Order order = take();
        is_writing = true;
        lock.unlock();
        const std::string line = make_lines(std::move(order));
        lock.lock();
        if (!wait_for_turn(lock, line.size()) || !write(lock, line)) return;
        is_writing = false;
        changed.notify_all();
    }
}

// Waits until the rate limit allows `bytes` more. Returns false if the queue was destroyed
// meanwhile.
bool LineQueue::State::wait_for_turn(std::unique_lock<std::mutex>& lock, std::size_t bytes) {
    if (config.bytes_per_second == 0) return !is_closed;
    using Seconds = std::chrono::duration<double>;
    const auto time_for = [this](std::size_t amount) {
        const auto rate = static_cast<double>(config.bytes_per_second);
        return std::chrono::duration_cast<SteadyTime::duration>(Seconds(static_cast<double>(amount) / rate));
    };
    const SteadyTime earliest = std::chrono::steady_clock::now() - time_for(config.burst_bytes);
    paid_until = std::max(paid_until, earliest) + time_for(bytes);
    return !changed.wait_until(lock, paid_until, [this] { return is_closed; });
}

// Repeats a failed write, beginning with the byte that failed. Returns false if the queue was
// destroyed before the line was written.
bool LineQueue::State::write(std::unique_lock<std::mutex>& lock, const std::string& line) {
    std::string_view rest = line;
    write_began = std::chrono::steady_clock::now();
    while (true) {
        lock.unlock();
        const std::error_code error = write_from(config.descriptor, rest);
        if (error && !is_failing) report(error);
        lock.lock();
        is_failing = static_cast<bool>(error);
        if (!error) return true;
        changed.notify_all();
        if (changed.wait_for(lock, config.retry_every, [this] { return is_closed; })) return false;
    }
}

void LineQueue::State::report(const std::error_code& error) const {
    if (!config.on_failure) return;
    try {
        config.on_failure(error);
    } catch (const std::bad_alloc&) {
        // This failure stays unreported. The next failure after a successful write is reported
        // again.
    }
}

void LineQueue::State::add(std::size_t bytes, Order order) {
    order.bytes = bytes + sizeof(Order);
    lines.push_back(std::move(order));
    held_bytes += lines.back().bytes;
    changed.notify_all();
}

// Until the line that reports drops is queued, all further lines are dropped, so that one line
// reports them all.
bool LineQueue::State::has_room() {
    if (lines.empty()) report_drops();
    const bool is_stalled = is_writing && std::chrono::steady_clock::now() - write_began > stalled_after;
    const std::size_t bytes_max = is_stalled || is_failing ? config.bytes_max : config.backlog_bytes_max;
    if (dropped == 0 && held_bytes < bytes_max) return true;
    if (++dropped == 1 && config.on_full) config.on_full();
    return false;
}

Order LineQueue::State::take() {
    Order order = std::move(lines.front());
    held_bytes -= order.bytes;
    lines.pop_front();
    try {
        report_drops();
    } catch (const std::bad_alloc&) {
        // The drops are still counted, so their report is tried again with the next line.
    }
    return order;
}

void LineQueue::State::report_drops() {
    if (dropped == 0 || held_bytes > config.bytes_max / 2) return;
    const LineClock::Time time = clock.now();
    add(0, {.text = config.dropped_line(time, dropped), .make = {}, .time = time});
    dropped = 0;
}

LineQueue::LineQueue(Config config) : state_(std::make_shared<State>(std::move(config))) {
    start_detached("output", [state = state_] { state->write_lines(); });
}

LineQueue::~LineQueue() {
    const std::lock_guard lock(state_->mutex);
    state_->is_closed = true;
    state_->changed.notify_all();
}

void LineQueue::push(std::size_t bytes, MakeLines make_lines) {
    const std::lock_guard lock(state_->mutex);
    if (!state_->has_room()) return;
    state_->add(bytes, {.text = {}, .make = std::move(make_lines), .time = state_->clock.now()});
}

void LineQueue::push_now(const MakeLines& make_lines) {
    const std::lock_guard lock(state_->mutex);
    if (!state_->has_room()) return;
    const LineClock::Time time = state_->clock.now();
    std::string text = make_lines(time);
    const std::size_t bytes = text.capacity();
    state_->add(bytes, {.text = std::move(text), .make = {}, .time = time});
}

void LineQueue::hold() {
    const std::lock_guard lock(state_->mutex);
    state_->is_held = true;
}

void LineQueue::begin_with(MakeLines make_line) {
    const std::lock_guard lock(state_->mutex);
    const LineClock::Time time = state_->lines.empty() ? state_->clock.now() : state_->lines.front().time;
    state_->lines.push_front({.text = {}, .make = std::move(make_line), .time = time});
    state_->is_held = false;
    state_->changed.notify_all();
}

std::size_t LineQueue::finish(Duration limit) {
    std::unique_lock lock(state_->mutex);
    state_->changed.wait_for(lock, limit, [this] { return state_->unwritten() == 0 || state_->is_failing; });
    return state_->unwritten();
}

}  // namespace memberlist::tools
