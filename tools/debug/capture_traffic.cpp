#include "debug/capture_traffic.hpp"

#include <pcap.h>

#include <utility>

namespace memberlist::tools {

namespace {

bool is_beginning_of(const Arrival& part, const Arrival& whole) {
    return part.from == whole.from && part.to == whole.to &&
           as_text(whole.bytes).starts_with(as_text(part.bytes));
}

}  // namespace

void CaptureTraffic::add(const CapturedFrame& frame) {
    give_up_fragments(frame.time);
    is_cooked_ = frame.link_type == DLT_LINUX_SLL || frame.link_type == DLT_LINUX_SLL2;
    if (frame.link_type == DLT_LINUX_SLL) may_include_copies_ = true;
    place_.reset();
    if (is_cooked_ || frame.source)
        place_ = {frame.source.value_or(0), parse_cooked_interface(frame.link_type, frame.bytes)};
    if (const auto packet = parse_ip(frame.link_type, frame.bytes)) return on_packet(frame.time, *packet);
    skip_other_than_ip(frame.time, 0, frame_content(frame.link_type, frame.bytes));
}

void CaptureTraffic::finish() {
    give_up_fragments(WallTime::max());
    streams_.finish();
    deliver_held();
}

void CaptureTraffic::give_up_fragments(WallTime now) {
    while (const auto packet = fragments_.take_overdue(now)) on_packet(packet->time, packet->view());
}

template <class... Parts>
Sighting CaptureTraffic::sight(CopyFilter& filter, WallTime time, unsigned tunnels, const Parts&... parts) {
    if (!place_) return Sighting::original;
    CapturePlace place = *place_;
    // `tcpdump -i any` records a packet inside and outside a tunnel. These are two places, even if
    // the frames do not name their interfaces.
    if (is_cooked_) place.tunnels = tunnels;
    return filter.add(time, place, Fingerprint(parts...));
}

void CaptureTraffic::on_packet(WallTime time, const IpPacket& packet) {
    if (packet.is_fragment()) return on_fragment(time, packet);
    if (const auto inner = parse_tunnel(packet); inner && packet.tunnels < tunnels_max)
        return on_tunnel(time, packet, *inner);
    const auto segment = parse_segment(packet);
    if (!segment) return skip(time, packet);
    const bool is_wanted = port_ == 0 || segment->from.port == port_ || segment->to.port == port_;
    if (is_wanted) return on_wanted(time, packet, *segment);
    if (sight(skipped_copies_, time, packet.tunnels, packet, *segment) == Sighting::original)
        skipped_.add(*segment);
}

// The joined packet is checked for copies again, because another interface may have recorded it
// whole, or in other fragments.
void CaptureTraffic::on_fragment(WallTime time, const IpPacket& fragment) {
    if (sight(copies_, time, fragment.tunnels, fragment) == Sighting::copy) return;
    if (const auto whole = fragments_.add(time, fragment)) on_packet(whole->time, whole->view());
}

void CaptureTraffic::on_tunnel(WallTime time, const IpPacket& outer, const InnerFrame& frame) {
    auto inner = parse_ip(frame.link_type, frame.bytes);
    if (!inner && outer.missing != Missing::nothing) return skip(time, outer);
    if (!inner)
        return skip_other_than_ip(time, outer.tunnels + 1, frame_content(frame.link_type, frame.bytes));
    inner->tunnels = outer.tunnels + 1;
    if (inner->missing != Missing::nothing && outer.missing == Missing::fragments)
        inner->missing = outer.missing;
    on_packet(time, *inner);
}

void CaptureTraffic::on_wanted(WallTime time, const IpPacket& packet, const Segment& segment) {
    const Sighting sighting = sight(copies_, time, packet.tunnels, packet, segment);
    if (sighting == Sighting::copy) return;
    if (segment.carrier == Carrier::tcp) return streams_.add(time, segment);
    Arrival datagram{Carrier::udp, segment.from,   segment.to, time, to_bytes(segment.payload),
                     {},           segment.missing};
    // If the shorter copy has been delivered already, this one follows it, to hide no byte.
    if (sighting == Sighting::longer_copy && held_ && is_beginning_of(*held_, datagram)) held_.reset();
    const bool may_get_longer = place_ && packet.tunnels > 0 && segment.missing != Missing::nothing;
    if (!may_get_longer) return deliver(datagram);
    deliver_held();
    held_ = std::move(datagram);
}

void CaptureTraffic::skip(WallTime time, const IpPacket& packet) {
    if (sight(skipped_copies_, time, packet.tunnels, packet) == Sighting::original) skipped_.add(packet);
}

void CaptureTraffic::skip_other_than_ip(WallTime time, unsigned tunnels, BytesView content) {
    if (sight(skipped_copies_, time, tunnels, content) == Sighting::original) skipped_.add_other_than_ip();
}

void CaptureTraffic::deliver(const Arrival& arrival) {
    deliver_held();
    on_arrival_(arrival);
}

void CaptureTraffic::deliver_held() {
    if (const auto datagram = std::exchange(held_, std::nullopt)) on_arrival_(*datagram);
}

}  // namespace memberlist::tools
