// Host: a machine of the world and the process that runs on it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "endpoint/endpoint.hpp"
#include "testing/world/event_queue.hpp"
#include "testing/world/host_clock.hpp"

namespace memberlist::sim {

// One end of a connection. Side 0 is the dialer, side 1 the acceptor.
struct StreamRef {
    std::uint64_t connection = 0;
    std::uint8_t side = 0;
};

struct Host {
    std::string name;
    SocketAddress address;
    std::unique_ptr<endpoint::Endpoint> process;  // null if none runs
    std::uint32_t boots = 0;                      // how many processes were started here so far
    HostClock clock;
    TimePoint armed_at = TimePoint::max();  // the only wake-up that is not stale
    bool is_powered_off = false;
    bool is_paused = false;
    bool is_blocked = false;        // its packets wait while its timers run
    TimePoint resumed_at{};         // when its last pause ended
    std::vector<SimEvent> backlog;  // events that wait for a paused or blocked process
    std::size_t backlog_bytes = 0;
    std::vector<std::pair<SocketAddress, Bytes>> unsent;  // packets of a blocked process
    Duration read_time{};                                 // for each packet that arrives
    TimePoint busy_until{};                               // when it will have read the last one
    std::map<StreamId, StreamRef> streams;                // those the process believes to be open
    TimePoint works_until{};                              // see World::spend()
    bool has_proxy = false;                               // see World::set_proxy()
    std::vector<HostId> backends;                         // see World::set_backends()
    Bytes greeting;                                       // see World::set_greeting()

    bool is_running() const { return process != nullptr; }
};

// Receive buffer of a socket whose process does not read (Linux: net.core.rmem_default).
inline constexpr std::size_t socket_buffer_bytes = 212'992;

}  // namespace memberlist::sim
