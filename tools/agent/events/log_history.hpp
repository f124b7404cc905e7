// LogHistory: the agent's last log lines, for clients that ask for them later. Peers can cause any
// number of events and of lines at debug level, so only some of these are stored per second.
// Thread-safe.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "agent/events/watchers.hpp"
#include "memberlist/log.hpp"
#include "memberlist/result.hpp"
#include "serf/event.hpp"

namespace memberlist::agent {

// The line that Go's agent logs for this change, such as "serf: EventMemberJoin: web-1 10.0.0.5".
std::string member_note(serf::MemberChange change, const serf::Member& member);

class LogHistory {
public:
    struct Line {
        std::uint64_t number;  // counts from 1
        LogLevel level;
        std::string text;  // without a line break
    };

    // Returns a sink that stores each line and passes it on to `next`. This object must outlive the
    // sink.
    LogSink keep(LogSink next);
    // Both overloads store lines that Go's agent logs and ours does not, because ours prints events
    // on standard output. `text` must be printable, and begin with Go's prefix, such as "agent: ".
    void note(const std::string& text);
    void note(const serf::Event& event);
    // Returns the stored lines after line `number`.
    std::vector<Line> after(std::uint64_t number) const;
    // Registers `on_line`, which is called after each line and must not log. Null unregisters the
    // function of this owner.
    void watch(std::function<void()> on_line, const void* owner = nullptr) {
        watchers_.set(owner, std::move(on_line));
    }

private:
    struct Quota {
        std::size_t lines_per_second;
        std::chrono::sys_seconds second{};
        std::size_t lines = 0;  // Lines admitted during `second`.
    };

    void add(LogLevel level, std::string line);
    bool admit(Quota& quota, std::chrono::system_clock::time_point time);

    Watchers watchers_;
    mutable std::mutex mutex_;  // guards the members below
    std::deque<Line> lines_;
    std::uint64_t last_ = 0;  // the number of the last line, stored or not
    Quota debug_lines_{256};
    Quota notes_{1'024};
};

// LogReader: reads the log for one client. Returns each line once, if it has at least the client's
// level. Not thread-safe.
class LogReader {
public:
    // `level` is a name such as "info" or "INFO". Error: `invalid_argument`, with the same text as
    // Serf's.
    static Result<LogReader> create(const LogHistory& log, std::string level);
    // Returns the lines since the last call, possibly none. If lines were lost meanwhile, one line
    // in their place says how many.
    std::vector<std::string> next();

private:
    LogReader(const LogHistory& log, LogLevel level) : log_(&log), level_(level) {}

    const LogHistory* log_;
    LogLevel level_;
    std::uint64_t last_line_ = 0;
};

}  // namespace memberlist::agent
