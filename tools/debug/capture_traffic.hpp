// CaptureTraffic extracts the datagrams and stream messages of one port from the frames of a packet
// capture. It joins IP fragments, opens tunnels, drops the copies that other interfaces have
// recorded, assembles TCP streams, and counts what it skips. No I/O; not thread-safe.
#pragma once

#include "debug/capture_copies.hpp"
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
        : port_(port),
          on_arrival_(std::move(on_arrival)),
          streams_([this](const Arrival& message) { deliver(message); }) {}
    CaptureTraffic(const CaptureTraffic&) = delete;
    CaptureTraffic& operator=(const CaptureTraffic&) = delete;

    void add(const CapturedFrame& frame);
    // Delivers what is unfinished at the end of the capture.
    void finish();

    const SkippedTraffic& skipped() const { return skipped_; }
    // Whether frames came from all interfaces of a host without naming them, so that their copies
    // cannot be told from repetitions.
    bool may_include_copies() const { return may_include_copies_; }

private:
    void on_packet(WallTime time, const IpPacket& packet);
    void on_fragment(WallTime time, const IpPacket& fragment);
    void on_tunnel(WallTime time, const IpPacket& outer, const InnerFrame& frame);
    void on_wanted(WallTime time, const IpPacket& packet, const Segment& segment);
    void skip(WallTime time, const IpPacket& packet);
    void skip_other_than_ip(WallTime time, unsigned tunnels, BytesView content);
    void give_up_fragments(WallTime now);
    // Asks `filter` about a packet of the current frame. `parts` make its Fingerprint.
    template <class... Parts>
    Sighting sight(CopyFilter& filter, WallTime time, unsigned tunnels, const Parts&... parts);
    void deliver(const Arrival& arrival);
    void deliver_held();

    std::uint16_t port_;
    std::function<void(const Arrival&)> on_arrival_;
    StreamAssembly streams_;
    FragmentAssembly fragments_;
    SkippedTraffic skipped_;
    // Where the current frame was recorded; absent if the capture has only one interface.
    std::optional<CapturePlace> place_;
    // Whether the current frame is from a capture of all interfaces of a host.
    bool is_cooked_ = false;
    bool may_include_copies_ = false;
    // Other traffic has a filter of its own, so that a busy host does not displace our packets.
    CopyFilter copies_;
    CopyFilter skipped_copies_;
    // A snap length leaves less of a datagram inside a tunnel than of its copy outside. So such a
    // datagram waits here until the next arrival, which may be the longer copy.
    std::optional<Arrival> held_;
};

}  // namespace memberlist::tools
