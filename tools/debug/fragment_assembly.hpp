// FragmentAssembly joins the fragments of IPv4 and IPv6 packets. They may be reordered, repeated or
// overlapping.
//
// Bounded to 64 MiB of payload by the constants below, if take_overdue() is called after each frame
// until it returns nothing. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <tuple>

#include "debug/capture_frame.hpp"

namespace memberlist::tools {

// A reassembled packet, which owns its payload. If reassembly was given up, the payload ends at the
// first gap, and may be empty.
struct JoinedPacket {
    WallTime time;  ///< When the first of its fragments arrived.
    IpPacket header;
    Bytes payload;

    IpPacket view() const {
        IpPacket packet = header;
        packet.payload = payload;
        return packet;
    }
};

class FragmentAssembly {
public:
    static constexpr std::size_t packets_max = 1'024;
    static constexpr std::size_t payload_bytes_max = 65'535;
    static constexpr std::size_t fragments_max = 256;    // of one packet
    static constexpr std::chrono::seconds wait_max{30};  // as in Linux

    // Returns the packet if this fragment completes it. A first fragment that the capture has cut
    // short is returned at once, because no other fragment will supply its missing bytes.
    std::optional<JoinedPacket> add(WallTime time, const IpPacket& fragment);
    // Gives up the oldest packet if it has waited too long, or if too many wait.
    std::optional<JoinedPacket> take_overdue(WallTime now);

private:
    using Key = std::tuple<std::uint32_t, IpAddress, IpAddress, std::uint8_t, unsigned>;
    struct Waiting {
        JoinedPacket packet;
        // The byte ranges that have arrived: maps the start offset of each to its end.
        std::map<std::size_t, std::size_t> ranges;
        std::optional<std::size_t> total_bytes;  // known from the last fragment
        // Whether add() has already returned this packet. A capture of several interfaces has
        // duplicates of fragments, so fragments that are left over afterwards do not indicate a
        // loss.
        bool was_returned = false;

        std::size_t gapless_bytes() const;
    };

    std::map<Key, Waiting> waiting_;
    std::deque<Key> by_age_;  // the keys of waiting_, oldest first
};

}  // namespace memberlist::tools
