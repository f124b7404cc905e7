// LingeringSockets: keeps sockets open after their message is written, so that the receiver closes
// first.
//
// The side that closes first keeps the connection in TIME_WAIT, for a minute on Linux. That costs a
// dialer one of its ports, and a listener none. Go's sender closes at once (net.go sendUserMsg).
//
// Bounded in time and number. A socket that reaches a bound is closed gracefully, without a reset,
// so the system still delivers its bytes. Lives on one strand; handlers still held by Asio do not
// refer to this object.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "memberlist/time.hpp"
#include "net/strand.hpp"

namespace memberlist::net {

class LingeringSockets {
public:
    using SteadyTime = std::chrono::steady_clock::time_point;

    LingeringSockets(Strand strand, std::size_t count_max, Duration time_max)
        : strand_(std::move(strand)), count_max_(count_max), time_max_(time_max) {}

    // Lets `socket` linger. If that exceeds `count_max`, the oldest socket is closed. If memory
    // runs out, `socket` does not wait for its receiver.
    //
    // With `wanted_until`, the socket lingers until then instead, and is reset. The reset discards
    // unsent bytes: the system buffers far more than a slow link carries, and would keep the link
    // busy with replies that nobody waits for.
    void add(Socket socket, std::optional<SteadyTime> wanted_until = std::nullopt);
    void close_all();

private:
    struct Entry;

    const Strand strand_;
    const std::size_t count_max_;
    const Duration time_max_;
    std::vector<std::weak_ptr<Entry>> entries_;  // oldest first; some are closed already
};

}  // namespace memberlist::net
