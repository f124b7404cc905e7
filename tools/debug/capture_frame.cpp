#include "debug/capture_frame.hpp"

#include <pcap.h>

#include <algorithm>

#include "debug/ip_headers.hpp"
#include "os/sockets.hpp"
#include "wire/big_endian.hpp"

namespace memberlist::tools {

namespace {

using wire::read_u16;
using wire::read_u32;

constexpr std::uint16_t ethertype_ipv4 = 0x0800;
constexpr std::uint16_t ethertype_ipv6 = 0x86dd;
constexpr std::uint16_t ethertype_vlan = 0x8100;
constexpr std::uint16_t ethertype_service_vlan = 0x88a8;
constexpr std::uint16_t ethertype_legacy_vlan = 0x9100;  // the outer tag before IEEE 802.1ad
constexpr std::size_t vlan_tag_bytes = 4;
constexpr std::size_t ipv4_header_min = 20;
constexpr std::size_t ipv6_header_bytes = 40;
constexpr std::size_t tcp_header_min = 20;

// IPv4 inside IP. Systems have different names for this protocol number.
constexpr std::uint8_t protocol_ipv4 = 4;
constexpr std::uint16_t vxlan_port = 4789;
constexpr std::uint16_t linux_vxlan_port = 8472;  // as Flannel and Cilium use it
constexpr std::uint16_t geneve_port = 6081;
constexpr std::uint16_t ethertype_ethernet = 0x6558;
constexpr std::size_t tunnel_header_bytes = 8;  // of VXLAN, and of Geneve without options

// The link-layer header before the IP header.
struct LinkHeader {
    std::size_t bytes = 0;
    // The offset of the EtherType. If absent, the version in the IP header tells IPv4 from IPv6.
    std::optional<std::size_t> ethertype_at;
};

std::optional<LinkHeader> link_header(int link_type) {
    switch (link_type) {
        case DLT_EN10MB: return LinkHeader{14, 12};
        case DLT_LINUX_SLL: return LinkHeader{16, 14};
        case DLT_LINUX_SLL2: return LinkHeader{20, 0};
        case DLT_NULL:
        case DLT_LOOP: return LinkHeader{4, {}};
        case DLT_RAW:
        case DLT_IPV4:
        case DLT_IPV6: return LinkHeader{0, {}};
        default: return std::nullopt;
    }
}

bool is_vlan_tag(std::uint16_t ethertype) {
    return ethertype == ethertype_vlan || ethertype == ethertype_service_vlan ||
           ethertype == ethertype_legacy_vlan;
}

// What follows the link-layer header and any VLAN tags.
struct LinkPayload {
    BytesView bytes;
    bool is_ip = false;
};

LinkPayload link_payload(int link_type, BytesView frame) {
    const auto link = link_header(link_type);
    if (!link || frame.size() < link->bytes) return {};
    BytesView rest = frame.subspan(link->bytes);
    if (!link->ethertype_at) return {rest, true};
    std::uint16_t ethertype = read_u16(frame.subspan(*link->ethertype_at));
    while (is_vlan_tag(ethertype) && rest.size() >= vlan_tag_bytes) {
        ethertype = read_u16(rest.subspan(2));
        rest = rest.subspan(vlan_tag_bytes);
    }
    return {rest, ethertype == ethertype_ipv4 || ethertype == ethertype_ipv6};
}

// Removes padding after the packet and marks a packet that was not captured completely.
void set_payload(BytesView bytes, std::size_t header_bytes, std::size_t total_bytes, IpPacket& out) {
    if (total_bytes > bytes.size()) {
        out.missing = Missing::captured;
        out.uncaptured_bytes = total_bytes - bytes.size();
    }
    out.payload = bytes.first(std::min(bytes.size(), total_bytes)).subspan(header_bytes);
}

std::optional<IpPacket> parse_ipv4(BytesView bytes) {
    if (bytes.size() < ipv4_header_min) return std::nullopt;
    const std::size_t header_bytes = std::size_t{bytes[0]} % 16 * 4;
    const std::size_t captured_total = read_u16(bytes.subspan(2));
    // With segmentation offload, captures have a total length of zero.
    const std::size_t total_bytes = captured_total == 0 ? bytes.size() : captured_total;
    if (header_bytes < ipv4_header_min || total_bytes < header_bytes || bytes.size() < header_bytes)
        return std::nullopt;
    IpPacket packet;
    packet.protocol = bytes[9];
    packet.from = IpAddress::from_bytes(bytes.subspan(12, 4)).value();
    packet.to = IpAddress::from_bytes(bytes.subspan(16, 4)).value();
    set_payload(bytes, header_bytes, total_bytes, packet);
    const std::size_t fragment = read_u16(bytes.subspan(6));
    packet.id = read_u16(bytes.subspan(4));
    packet.offset = (fragment & 0x1fff) * 8;
    packet.has_more_fragments = (fragment & 0x2000) != 0;
    return packet;
}

// Removes an extension header of IPv6 from the payload (RFC 8200). Returns false if there is none.
bool take_extension(IpPacket& packet) {
    constexpr std::size_t unit_bytes = 8;
    const BytesView header = packet.payload;
    const bool is_fragment_header = packet.protocol == IPPROTO_FRAGMENT;
    const bool has_length = packet.protocol == IPPROTO_HOPOPTS || packet.protocol == IPPROTO_ROUTING ||
                            packet.protocol == IPPROTO_DSTOPTS;
    if ((!is_fragment_header && !has_length) || header.size() < unit_bytes) return false;
    const std::size_t bytes = unit_bytes + (has_length ? header[1] * unit_bytes : 0);
    if (header.size() < bytes) return false;
    if (is_fragment_header) {
        packet.offset = read_u16(header.subspan(2)) & 0xfff8U;
        packet.has_more_fragments = (header[3] & 1) != 0;
        packet.id = read_u32(header.subspan(4));
    }
    packet.protocol = header[0];
    packet.payload = header.subspan(bytes);
    return true;
}

std::optional<IpPacket> parse_ipv6(BytesView bytes) {
    if (bytes.size() < ipv6_header_bytes) return std::nullopt;
    IpPacket packet;
    packet.protocol = bytes[6];
    packet.from = IpAddress::from_bytes(bytes.subspan(8, 16)).value();
    packet.to = IpAddress::from_bytes(bytes.subspan(24, 16)).value();
    const std::size_t length = read_u16(bytes.subspan(4));  // zero with offload, as in IPv4
    set_payload(bytes, ipv6_header_bytes, length == 0 ? bytes.size() : ipv6_header_bytes + length, packet);
    while (!packet.is_fragment() && take_extension(packet)) {
    }
    return packet;
}

// Fills in the TCP fields and the payload of `segment`, whose addresses are already set.
std::optional<Segment> parse_tcp(BytesView bytes, Segment segment) {
    if (bytes.size() < tcp_header_min) return std::nullopt;
    const std::size_t header_bytes = std::size_t{bytes[12]} / 16 * 4;
    if (header_bytes < tcp_header_min || bytes.size() < header_bytes) return std::nullopt;
    const std::uint8_t flags = bytes[13];
    segment.carrier = Carrier::tcp;
    segment.sequence = read_u32(bytes.subspan(4));
    segment.is_first = (flags & tcp_syn) != 0;
    segment.is_last = (flags & tcp_fin) != 0;
    segment.is_reset = (flags & tcp_rst) != 0;
    segment.acknowledges = (flags & tcp_ack) != 0;
    segment.payload = bytes.subspan(header_bytes);
    return segment;
}

// Parses VXLAN (RFC 7348). A cluster member may happen to use a VXLAN port, so the header's flags
// and reserved bytes are checked, too.
std::optional<InnerFrame> parse_vxlan(BytesView bytes) {
    constexpr std::uint8_t has_network_id = 0x08;
    constexpr std::uint8_t has_group_policy = 0x80;
    const bool has_flags = (bytes[0] & ~has_group_policy) == has_network_id;
    const bool has_reserved_zeros = bytes[7] == 0 && (bytes[1] == 0 || bytes[0] != has_network_id);
    if (!has_flags || !has_reserved_zeros) return std::nullopt;
    return InnerFrame{DLT_EN10MB, bytes.subspan(tunnel_header_bytes)};
}

// Parses Geneve (RFC 8926). The first byte holds the version, 0, and the length of the options.
std::optional<InnerFrame> parse_geneve(BytesView bytes) {
    const std::size_t header_bytes = tunnel_header_bytes + std::size_t{bytes[0]} * 4;
    if (bytes[0] >> 6 != 0 || bytes[7] != 0 || bytes.size() < header_bytes) return std::nullopt;
    switch (read_u16(bytes.subspan(2))) {
        case ethertype_ethernet: return InnerFrame{DLT_EN10MB, bytes.subspan(header_bytes)};
        case ethertype_ipv4:
        case ethertype_ipv6: return InnerFrame{DLT_RAW, bytes.subspan(header_bytes)};
        default: return std::nullopt;
    }
}

}  // namespace

bool is_known_link(int link_type) { return link_header(link_type).has_value(); }

CookedInterface parse_cooked_interface(int link_type, BytesView frame) {
    constexpr std::size_t index_at = 4;
    constexpr std::size_t packet_type_at = 10;
    constexpr std::uint8_t sent_by_this_host = 4;
    if (link_type != DLT_LINUX_SLL2 || frame.size() <= packet_type_at) return {};
    return {read_u32(frame.subspan(index_at)), frame[packet_type_at] == sent_by_this_host};
}

BytesView frame_content(int link_type, BytesView frame) { return link_payload(link_type, frame).bytes; }

std::optional<IpPacket> parse_ip(int link_type, BytesView frame) {
    const auto [packet, is_ip] = link_payload(link_type, frame);
    if (!is_ip || packet.empty()) return std::nullopt;
    const int version = packet[0] >> 4;
    return version == 4 ? parse_ipv4(packet) : version == 6 ? parse_ipv6(packet) : std::nullopt;
}

std::optional<Segment> parse_segment(const IpPacket& packet) {
    const bool has_ports = packet.protocol == IPPROTO_UDP || packet.protocol == IPPROTO_TCP;
    if (!has_ports || packet.offset > 0 || packet.payload.size() < udp_header_bytes) return std::nullopt;
    Segment segment;
    segment.from = {packet.from, read_u16(packet.payload)};
    segment.to = {packet.to, read_u16(packet.payload.subspan(2))};
    segment.missing = packet.missing;
    segment.uncaptured_bytes = packet.uncaptured_bytes;
    if (packet.protocol == IPPROTO_TCP) return parse_tcp(packet.payload, segment);
    segment.payload = packet.payload.subspan(udp_header_bytes);
    return segment;
}

std::optional<InnerFrame> parse_tunnel(const IpPacket& packet) {
    if (packet.protocol == protocol_ipv4 || packet.protocol == IPPROTO_IPV6)
        return InnerFrame{DLT_RAW, packet.payload};
    if (packet.protocol != IPPROTO_UDP || packet.payload.size() < udp_header_bytes + tunnel_header_bytes)
        return std::nullopt;
    const BytesView datagram = packet.payload.subspan(udp_header_bytes);
    switch (read_u16(packet.payload.subspan(2))) {
        case vxlan_port:
        case linux_vxlan_port: return parse_vxlan(datagram);
        case geneve_port: return parse_geneve(datagram);
        default: return std::nullopt;
    }
}

}  // namespace memberlist::tools
