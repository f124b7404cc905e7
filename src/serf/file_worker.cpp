#include "serf/file_worker.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "base/assert.hpp"
#include "base/start_thread.hpp"

namespace memberlist::serf {

namespace {

constexpr Duration wait_per_write = std::chrono::milliseconds(20);
// The node's total wait per second is limited, too: a join of a thousand members makes a thousand
// writes, and each of them may take almost `wait_per_write`.
constexpr Duration wait_per_second = std::chrono::milliseconds(250);
// A write that takes this long is logged as stalled. Shorter delays are usual on a busy machine.
constexpr Duration stall_time = std::chrono::seconds(1);

Result<void> run_write(const FileWorker::Job& job) try { return job.write(); } catch (const std::bad_alloc&) {
    return Error(std::make_error_code(std::errc::not_enough_memory));
}

}  // namespace

void FileWorker::start(Job job) {
    if (!has_thread()) return job.on_end(run_write(job));
    std::unique_lock lock(guard_->mutex);
    jobs_.push_back({std::move(job)});
    is_node_waiting_ = pace_ == Pace::prompt;
    lock.unlock();
    guard_->changed.notify_one();
    if (pace_ == Pace::prompt && !ends_in_time()) pace_ = Pace::behind;
    if (pace_ == Pace::prompt) report_next();
    watch();
}

bool FileWorker::ends_in_time() {
    MEMBERLIST_ASSERT(jobs_.size() == 1);
    const auto began = std::chrono::steady_clock::now();
    if (began - second_began_ >= std::chrono::seconds(1)) {
        second_began_ = began;
        waited_in_second_ = {};
    }
    const auto has_ended = [&] { return jobs_.front().result.has_value(); };
    std::unique_lock lock(guard_->mutex);
    if (waited_in_second_ < wait_per_second)
        guard_->changed.wait_until(lock, began + wait_per_write, has_ended);
    is_node_waiting_ = false;
    waited_in_second_ += std::chrono::steady_clock::now() - began;
    return has_ended();
}

// Returns false if no job has ended.
bool FileWorker::report_next() {
    std::unique_lock lock(guard_->mutex);
    if (jobs_.empty() || !jobs_.front().result) return false;
    const OpenJob ended = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    ++reported_;
    ended.job.on_end(*ended.result);
    return true;
}

void FileWorker::collect() {
    if (!host_ || pace_ == Pace::prompt) return;
    forget_parents_thread();
    while (report_next()) {
    }
    host_->resume();
    // No lock is needed here, because only this thread adds and removes jobs.
    if (jobs_.empty() && std::exchange(pace_, Pace::prompt) == Pace::stalled)
        host_->log.info("the disk has caught up");
}

// Starts the timer that detects a stalled disk, if a write is taking longer than the node has
// waited for it. The timer also makes up for a wake() that was lost to a fork or a lack of memory.
void FileWorker::watch() try {
    if (pace_ == Pace::prompt || reported_at_timer_) return;
    reported_at_timer_ = reported_;
    host_->start_timer(stall_time);
} catch (const std::bad_alloc&) {
    reported_at_timer_.reset();
}

void FileWorker::on_timer(std::error_code error) {
    const auto reported_before = std::exchange(reported_at_timer_, std::nullopt);
    if (error || !host_) return;
    collect();
    watch();
    if (pace_ != Pace::behind || reported_ != reported_before) return;
    pace_ = Pace::stalled;
    // The path is wrapped in an Error, because the log would shorten a plain text as it does a
    // peer's name.
    const Error stall{Errc::timed_out, "'" + jobs_.front().job.path + "'"};
    host_->log.warn("a write to {file} has stalled; the node goes on, and the file catches up later",
                    {{"file", stall}});
}

// --- the thread ----------------------------------------------------------------------------------

// Starts the worker's thread if needed. Returns false if there is none, for example because the
// system cannot start one; the node's thread then does the writing.
bool FileWorker::has_thread() try {
    if (!host_) return false;
    forget_parents_thread();
    if (!thread_.joinable()) thread_ = start_thread("files", [this] { work(); });
    return true;
} catch (const std::system_error&) {
    return false;
}

// After a fork, the child has no worker thread, but a node on the application's executor keeps
// running there. The open jobs are marked as failed, and their owners retry failed writes.
void FileWorker::forget_parents_thread() {
    if (!origin_.has_forked()) return;
    abandon(std::exchange(guard_, std::make_unique<Guard>()));
    origin_ = {};
    abandon(std::move(thread_));
    for (OpenJob& open : jobs_) {
        if (!open.result) open.result.emplace(Error(std::make_error_code(std::errc::interrupted)));
    }
}

void FileWorker::work() {
    const auto first_undone = [&] {
        return std::ranges::find_if(jobs_, [](const OpenJob& any) { return !any.result.has_value(); });
    };
    std::unique_lock lock(guard_->mutex);
    while (true) {
        guard_->changed.wait(lock, [&] { return is_ending_ || first_undone() != jobs_.end(); });
        const auto open = first_undone();
        if (open == jobs_.end()) return;
        lock.unlock();
        Result<void> result = run_write(open->job);
        lock.lock();
        {
            const NoForks no_forks;
            open->result.emplace(std::move(result));
        }
        const bool is_late = !is_node_waiting_ && !is_ending_;
        lock.unlock();
        guard_->changed.notify_one();
        try {
            if (is_late) host_->wake();
        } catch (const std::bad_alloc&) {  // the timer of watch() makes up for the lost wake()
        }
        lock.lock();
    }
}

void FileWorker::join() {
    forget_parents_thread();
    if (thread_.joinable()) {
        std::unique_lock lock(guard_->mutex);
        is_ending_ = true;
        guard_->changed.notify_one();
        lock.unlock();
        thread_.join();
    }
    host_.reset();
}

void FileWorker::stop() {
    join();
    while (report_next()) {
    }
}

}  // namespace memberlist::serf
