// DirectSender: dials, and writes a reliable user message, on the calling thread (Go: net.go
// sendUserMsg). The caller does not wait for the node's thread, so it may hold a lock that a
// callback takes.
//
// Framing, timeouts and counters are those of endpoint::SendReliable. A written socket stays open
// until its receiver closes, for the reason given in lingering_sockets.hpp. That class cannot hold
// it, because the node's thread may be held up. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <vector>

#include "base/fork.hpp"
#include "base/metrics.hpp"
#include "endpoint/endpoint_config.hpp"
#include "memberlist/stats.hpp"
#include "os/sockets.hpp"

namespace memberlist::net {

class DirectSender {
public:
    // `ask_for_tidy_up` arranges a call of tidy_up(). At most `written_max` sockets wait for their
    // receivers.
    DirectSender(endpoint::EndpointConfig config, std::size_t written_max,
                 std::function<void()> ask_for_tidy_up);
    ~DirectSender();
    DirectSender(const DirectSender&) = delete;
    DirectSender& operator=(const DirectSender&) = delete;

    // Implements Memberlist::send_reliable().
    Result<void> send(const Node& to, BytesView payload, Duration timeout);
    // Ends all calls of send() with `shutting_down`, and returns when their sockets are closed.
    void stop();
    void add_to(Stats& stats) const;

    // For the node's thread. Reports the new counts, and closes the sockets that are done. Returns
    // true if some are left; call it again soon then.
    bool tidy_up(const Metrics& metrics);

private:
    struct Counts {
        std::uint64_t messages = 0;
        std::uint64_t dials = 0;
        std::uint64_t encryptions = 0;
        std::uint64_t bytes = 0;
    };
    class OpenSocket;
    class Call;

    void wait_for_receiver(std::unique_lock<Mutex>& lock, const SocketAddress& to, TimePoint end);
    std::optional<TimePoint> backlog_since(const SocketAddress& to) const;
    void close_finished();

    const endpoint::EndpointConfig config_;
    const std::size_t written_max_;
    const std::function<void()> ask_for_tidy_up_;

    mutable Mutex mutex_;            // guards the members below
    Condition changed_;              // a call has ended, or the sender has stopped
    std::list<OpenSocket> in_use_;   // one for each call of send() that is under way
    std::list<OpenSocket> written_;  // oldest first
    std::vector<pollfd> polled_;     // scratch, with room for `written_`
    Counts total_;
    Counts reported_;
    bool is_tidy_up_due_ = false;
    std::atomic<bool> is_stopped_ = false;  // calls also read it without the lock
};

}  // namespace memberlist::net
