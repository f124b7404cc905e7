// DirectSender: dials, and writes a reliable user message, on the calling thread (Go: net.go
// sendUserMsg). The caller does not wait for the node's thread, so it may hold a lock that a
// callback takes.
//
// Framing, timeouts and counters are those of endpoint::SendReliable. What only the node's thread
// may do waits for collect(): to tell the MetricsSink, and to let the socket linger. Thread-safe.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "base/fork.hpp"
#include "base/function_ref.hpp"
#include "base/metrics.hpp"
#include "endpoint/endpoint_config.hpp"
#include "memberlist/stats.hpp"
#include "os/sockets.hpp"

namespace memberlist::net {

class DirectSender {
public:
    // `ask_for_collect` arranges a call of collect(). While the node's thread is held up, at most
    // `written_max` sockets wait for that call; older ones are closed.
    DirectSender(endpoint::EndpointConfig config, std::size_t written_max,
                 std::function<void()> ask_for_collect);
    ~DirectSender();
    DirectSender(const DirectSender&) = delete;
    DirectSender& operator=(const DirectSender&) = delete;

    // Implements Memberlist::send_reliable().
    Result<void> send(const Node& to, BytesView payload, Duration timeout);
    // Ends all calls of send() with `shutting_down`, and returns when their sockets are closed.
    void stop();
    void add_to(Stats& stats) const;

    // For the node's thread. Reports the new counts, and gives each written socket to `linger`.
    void collect(const Metrics& metrics, FunctionRef<void(os::Socket socket, int family)> linger);

private:
    struct Counts {
        std::uint64_t messages = 0;
        std::uint64_t dials = 0;
        std::uint64_t encryptions = 0;
        std::uint64_t bytes = 0;
    };
    class Context;
    class OpenSocket;
    class Call;

    const endpoint::EndpointConfig config_;
    const std::size_t written_max_;
    const std::function<void()> ask_for_collect_;

    mutable Mutex mutex_;  // guards the members below
    Condition call_ended_;
    std::list<Context> in_use_;  // one for each call of send() that is under way
    std::list<Context> spare_;
    std::list<OpenSocket> written_;  // oldest first
    Counts total_;
    Counts collected_;
    bool is_collect_due_ = false;
    bool is_stopped_ = false;
};

}  // namespace memberlist::net
