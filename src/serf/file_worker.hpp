// FileWorker: writes a node's files on a thread of its own, in order, so that a stalled disk does
// not stop the node (Go: snapshot.go stream).
//
// Unlike Go, the node waits a moment for each write, so that with a healthy disk a kill loses
// nothing. If a write takes longer, the worker is "behind", and the node waits for no further write
// until the worker has caught up.
//
// The thread begins with the first write, and again in the child of a fork. The queue has no limit,
// so each file's writer must have only one job open at a time. For the node's thread only.
#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/fork.hpp"
#include "base/logger.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::serf {

class FileWorker {
public:
    struct Job {
        std::string path;                                 ///< The file's path, for the log.
        std::function<Result<void>()> write;              ///< Runs on the worker's thread.
        std::function<void(const Result<void>&)> on_end;  ///< Runs on the node's thread.
    };
    struct Host {
        Logger log;
        /// Asks for a call of collect(). Runs on the worker's thread.
        std::function<void()> wake;
        /// Asks for one call of on_timer() after a pause.
        std::function<void(Duration)> start_timer;
        /// Called after jobs have ended late, so that the files' writers can start the writes that
        /// have piled up.
        std::function<void()> resume;
    };

    // Until use_thread(), each job runs within start(), as the test network needs.
    FileWorker() = default;
    ~FileWorker() { join(); }
    FileWorker(const FileWorker&) = delete;
    FileWorker& operator=(const FileWorker&) = delete;

    void use_thread(Host host) { host_ = std::move(host); }
    // Calls `job.on_end` now, or in a later collect(). Never throws while the job is open.
    void start(Job job);
    void collect();
    // Call it when the timer of Host::start_timer ends. `error` is the timer's result.
    void on_timer(std::error_code error);
    // Waits for the open jobs, and reports them. Later jobs run within start().
    void stop();
    // Waits for the open jobs without reporting them. For destructors, which must not call the
    // application's log.
    void join();

private:
    enum class Pace : std::uint8_t {
        prompt,   ///< No job is open.
        behind,   ///< A job was not finished when the node stopped waiting for it.
        stalled,  ///< A job has taken longer than `stall_time`, and this was logged.
    };
    struct OpenJob {
        Job job;
        std::optional<Result<void>> result{};
    };
    // The standard mutex and condition variable are used here, and the child of a fork replaces
    // them. Our own Condition class wakes the other thread while the lock is still held, which
    // would cost each write extra context switches.
    struct Guard {
        std::mutex mutex;
        std::condition_variable changed;
    };

    bool has_thread();
    void forget_parents_thread();
    void work();
    bool ends_in_time();
    bool report_next();
    void watch();

    std::optional<Host> host_;
    Pace pace_ = Pace::prompt;
    std::uint64_t reported_ = 0;  // how many jobs have been reported
    // The value of `reported_` when the running timer was started; absent if no timer runs.
    std::optional<std::uint64_t> reported_at_timer_;
    std::chrono::steady_clock::time_point second_began_;
    Duration waited_in_second_{};
    ForkDetector origin_;  // detects a fork, which leaves `thread_` behind
    std::thread thread_;

    std::unique_ptr<Guard> guard_ = std::make_unique<Guard>();  // guards the members below
    std::list<OpenJob> jobs_;                                   // the finished jobs come first
    bool is_node_waiting_ = false;
    bool is_ending_ = false;
};

}  // namespace memberlist::serf
