// LineQueue writes lines to a file or pipe on its own thread, so that a reader that stalls, a full
// disk or a closed pipe delays nobody else.
//
// Long lines are also made on that thread: a node must not wait until thousands of them are
// formatted.
//
// Thread-safe. While the descriptor cannot be written, lines wait, and the failed write is repeated
// every `retry_every`. Lines that find the queue full are dropped and counted. When the queue is
// half empty again, one line reports the drops in their place. The destructor does not wait for the
// thread, which may still be in write().
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

#include "io/line_clock.hpp"
#include "memberlist/time.hpp"

namespace memberlist::tools {

class LineQueue {
public:
    // Makes one or more lines, each with its line break, for something that happened at this time.
    using MakeLines = std::function<std::string(LineClock::Time)>;

    struct Config {
        int descriptor = -1;  ///< Where to write. The queue never closes it.
        /// Memory for waiting lines. The last line that fits may exceed it.
        std::size_t bytes_max = std::size_t{4} * 1024 * 1024;
        /// The limit that replaces `bytes_max` while the reader has not stalled, but merely has
        /// much to read.
        std::size_t backlog_bytes_max = bytes_max;
        /// The rate limit, which applies after a burst of `burst_bytes`. Zero means no limit.
        std::size_t bytes_per_second = 0;
        std::size_t burst_bytes = 0;
        Duration retry_every = std::chrono::seconds(1);
        /// Makes the line that reports this many dropped lines. Called with the queue's lock held.
        std::function<std::string(LineClock::Time, std::size_t)> dropped_line;
        /// Called when a write fails, and not again until one has succeeded. The call comes from
        /// the queue's thread, perhaps after the queue was destroyed.
        std::function<void(const std::error_code&)> on_failure = {};
        /// Called when a line is dropped, and not again until `dropped_line` has reported it.
        /// Called with the queue's lock held.
        std::function<void()> on_full = {};
    };

    explicit LineQueue(Config config);
    // Does not wait for the thread.
    ~LineQueue();
    LineQueue(const LineQueue&) = delete;
    LineQueue& operator=(const LineQueue&) = delete;

    // `bytes`: about how much memory `make_lines` holds. It runs on the queue's thread, perhaps
    // after the queue was destroyed, so it must own what it uses.
    void push(std::size_t bytes, MakeLines make_lines);
    // Calls `make_lines` at once if there is room, with the queue's lock held. For short lines,
    // which take less memory than what they are made from.
    void push_now(const MakeLines& make_lines);
    // Queues a line that is already formatted.
    void push(const std::string& line) {
        push_now([&](LineClock::Time) { return line; });
    }

    // Holds back all lines from now on, until begin_with() puts a first line before them.
    void hold();
    // Puts a line before all waiting lines, and ends hold(). `make_line` gets the time of the
    // earliest waiting line, so that the times are in order.
    void begin_with(MakeLines make_line);

    // Waits up to `limit` for all lines to be written, but not while writing fails. Returns the
    // number of unwritten lines.
    std::size_t finish(Duration limit);

private:
    struct State;
    std::shared_ptr<State> state_;  // shared with the thread, which may outlive the queue
};

}  // namespace memberlist::tools
