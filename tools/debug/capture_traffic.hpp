// CaptureTraffic extracts the datagrams and stream messages of one port from the frames of a packet
// capture. It joins IP fragments, opens tunnels, assembles TCP streams, and counts what it skips.
// No I/O; not thread-safe.
#pragma once

#include <deque>

#include "debug/capture_reader.hpp"
#include "debug/fragment_assembly.hpp"
#include "debug/skipped_traffic.hpp"
#include "debug/stream_assembly.hpp"

namespace memberlist::tools {

class CaptureTraffic {
public:
    static constexpr unsigned tunnels_max = 4;  // the deepest nesting of tunnels that is opened

    // Port 0 stands for all ports.
    CaptureTraffic(std::uint16_t port, std::function<void(const Arrival&)> on_arrival)
        : port_(port), on_arrival_(std::move(on_arrival)), streams_(on_arrival_) {}

    void add(const CapturedFrame& frame);
    // Delivers what is unfinished at the end of the capture.
    void finish();

    const SkippedTraffic& skipped() const { return skipped_; }

private:
    struct Sighting {
        WallTime time;
        SocketAddress from;
        SocketAddress to;
        std::size_t payload_hash = 0;
    };

    void on_packet(WallTime time, const IpPacket& packet);
    void on_tunnel(WallTime time, const IpPacket& outer, const InnerFrame& frame);
    void give_up_fragments(WallTime now);
    bool is_second_sighting(WallTime time, const Segment& datagram, bool is_in_tunnel);

    std::uint16_t port_;
    std::function<void(const Arrival&)> on_arrival_;
    StreamAssembly streams_;
    FragmentAssembly fragments_;
    SkippedTraffic skipped_;
    bool has_all_interfaces_ = false;
    // The latest datagrams that have so far been seen only inside a tunnel (`inside_`), or only
    // outside one (`outside_`).
    std::deque<Sighting> inside_;
    std::deque<Sighting> outside_;
};

}  // namespace memberlist::tools
