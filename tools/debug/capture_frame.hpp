// Parses the link, IP, tunnel, UDP and TCP headers of a captured frame, as far as memberlist's
// traffic needs it. Results point into the input.
#pragma once

#include <optional>

#include "dissect/arrival.hpp"

namespace memberlist::tools {

// An IP packet of either version, or a fragment of one.
struct IpPacket {
    IpAddress from;
    IpAddress to;
    std::uint8_t protocol = 0;
    BytesView payload;
    Missing missing = Missing::nothing;
    /// How many bytes the capture lacks after `payload`, according to the IP header.
    std::size_t uncaptured_bytes = 0;
    std::uint32_t id = 0;  ///< The same in all fragments of a packet.
    /// For a fragment: the offset of its payload within the whole packet's payload.
    std::size_t offset = 0;
    bool has_more_fragments = false;
    unsigned tunnels = 0;  ///< How many nested tunnels the packet was extracted from.

    bool is_fragment() const { return offset > 0 || has_more_fragments; }
};

// The frame inside a tunnel packet.
struct InnerFrame {
    int link_type = 0;
    BytesView bytes;
};

// One datagram, or one segment of a stream.
struct Segment {
    Carrier carrier = Carrier::udp;
    SocketAddress from;
    SocketAddress to;
    BytesView payload;  ///< Points into the frame.
    Missing missing = Missing::nothing;
    /// TCP: the sequence number of the first payload byte, or of the SYN.
    std::uint32_t sequence = 0;
    bool is_first = false;             ///< TCP: SYN.
    bool is_last = false;              ///< TCP: FIN.
    bool is_reset = false;             ///< TCP: RST.
    bool acknowledges = false;         ///< TCP: ACK.
    std::size_t uncaptured_bytes = 0;  ///< How many bytes the capture lacks after `payload`.
};

// The interface that a frame of `tcpdump -i any` names. Only the newer of Linux's two "cooked" link
// types, DLT_LINUX_SLL2, has it.
struct CookedInterface {
    std::uint32_t index = 0;
    bool is_outgoing = false;

    bool operator==(const CookedInterface&) const = default;
};

// True if frames of this libpcap link type (DLT_) are supported.
bool is_known_link(int link_type);

// Returns zeros if the frame names no interface.
CookedInterface parse_cooked_interface(int link_type, BytesView frame);

// Returns what follows the link-layer header and any VLAN tags, whatever its protocol.
BytesView frame_content(int link_type, BytesView frame);

// Returns nothing for other protocols than IP, and for malformed headers.
std::optional<IpPacket> parse_ip(int link_type, BytesView frame);

// Returns nothing for protocols other than UDP and TCP, for all but the first IP fragment, and for
// malformed headers.
std::optional<Segment> parse_segment(const IpPacket& packet);

// Returns nothing unless the packet is IP-in-IP, or VXLAN or Geneve to one of their usual ports.
std::optional<InnerFrame> parse_tunnel(const IpPacket& packet);

}  // namespace memberlist::tools
