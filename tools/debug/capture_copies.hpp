// CopyFilter recognizes a packet that a capture has recorded in several places on its way, such as
// a container's interface, a bridge and a tunnel.
//
// A packet was sent as often as it was seen in any one place. So a packet that is repeated in the
// same place is never a copy. The places need not appear in the order of time, because a capture of
// several interfaces is written in batches.
//
// It remembers the latest `packets_max` packets, with less than 500 bytes each. No I/O; not
// thread-safe.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "debug/capture_frame.hpp"

namespace memberlist::tools {

// Where a packet was recorded. A part that the capture does not name is zero.
struct CapturePlace {
    std::uint64_t source = 0;  ///< See CapturedFrame::source.
    CookedInterface cooked;
    unsigned tunnels = 0;  ///< How many nested tunnels the packet was in.

    bool operator==(const CapturePlace&) const = default;
};

// What stays the same while a packet is forwarded. That excludes the TTL, the checksums and TCP's
// options. If a snap length has cut the packet, its fingerprint is a prefix of the whole packet's.
class Fingerprint {
public:
    Fingerprint(const IpPacket& packet, const Segment& segment);
    // For a fragment, or a packet without ports.
    explicit Fingerprint(const IpPacket& packet);
    // For the content of a frame without an IP packet.
    explicit Fingerprint(BytesView content);

    const std::string& text() const { return text_; }
    std::size_t captured_bytes() const { return captured_bytes_; }

private:
    Fingerprint(std::uint64_t header_hash, BytesView payload, bool is_whole);

    std::string text_;
    std::size_t captured_bytes_;
};

enum class Sighting {
    original,
    copy,
    longer_copy,  ///< A copy of which the capture has more bytes than it had before.
};

class CopyFilter {
public:
    static constexpr std::size_t packets_max = 65'536;
    // The time of a copy differs from the original's by less than this.
    static constexpr std::chrono::seconds delay_max{1};

    Sighting add(WallTime time, const CapturePlace& place, const Fingerprint& fingerprint);

private:
    struct Packet {
        WallTime time;  // of the latest original
        std::uint64_t originals = 0;
        std::size_t captured_bytes = 0;  // the most since the latest original
        std::vector<std::pair<CapturePlace, std::uint64_t>> sightings;

        // Returns how often the packet has now been seen in this place.
        std::uint64_t count_in(const CapturePlace& place);
    };
    using Packets = std::map<std::string, Packet>;  // by fingerprint

    Packet& packet_with(const std::string& fingerprint);

    Packets packets_;
    std::deque<Packets::iterator> by_age_;  // all of packets_, oldest first
};

}  // namespace memberlist::tools
