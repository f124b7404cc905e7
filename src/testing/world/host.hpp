// Host: holds the state of one simulated machine, and the process that runs on it.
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
    std::unique_ptr<endpoint::Endpoint> process;  // null if no process is running
    std::uint32_t boots = 0;                      // how many processes were started here so far
    HostClock clock;
    // When the process is woken next. Wake-up events for other times are stale, and are ignored.
    TimePoint armed_at = TimePoint::max();
    bool is_powered_off = false;
    bool is_paused = false;
    // If set, the process's packets and input are held back, while its timers still run.
    bool is_blocked = false;
    TimePoint resumed_at{};         // when its last pause ended
    std::vector<SimEvent> backlog;  // events that wait for a paused or blocked process
    std::size_t backlog_bytes = 0;
    // Packets that the process has sent while blocked. They leave when it resumes.
    std::vector<std::pair<SocketAddress, Bytes>> unsent;
    // How long the process takes to read each packet.
    Duration read_time{};
    // When the process will have read all packets that have arrived.
    TimePoint busy_until{};
    // The streams that the process believes to be open.
    std::map<StreamId, StreamRef> streams;
    // The process is busy computing until then (World::spend()).
    TimePoint works_until{};
    // Whether a TCP proxy accepts and closes dials while no process runs (World::set_proxy()).
    bool has_proxy = false;
    // The hosts to which this host forwards streams (World::set_backends()).
    std::vector<HostId> backends;
    // What the host's proxy sends before it closes a stream (World::set_greeting()).
    Bytes greeting;

    bool is_running() const { return process != nullptr; }
};

// How many bytes of packets can wait for a process that does not read them. This is the size of a
// socket's receive buffer on Linux (net.core.rmem_default).
inline constexpr std::size_t socket_buffer_bytes = 212'992;

}  // namespace memberlist::sim
