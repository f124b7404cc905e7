#include "debug/capture_traffic.hpp"

#include <pcap.h>

#include <algorithm>

namespace memberlist::tools {

void CaptureTraffic::add(const CapturedFrame& frame) {
    has_all_interfaces_ = frame.link_type == DLT_LINUX_SLL || frame.link_type == DLT_LINUX_SLL2;
    give_up_fragments(frame.time);
    const auto packet = parse_ip(frame.link_type, frame.bytes);
    packet ? on_packet(frame.time, *packet) : skipped_.add_other_than_ip();
}

void CaptureTraffic::finish() {
    give_up_fragments(WallTime::max());
    streams_.finish();
}

void CaptureTraffic::give_up_fragments(WallTime now) {
    while (const auto packet = fragments_.take_overdue(now)) on_packet(packet->time, packet->view());
}

void CaptureTraffic::on_packet(WallTime time, const IpPacket& packet) {
    if (packet.is_fragment()) {
        if (const auto whole = fragments_.add(time, packet)) on_packet(whole->time, whole->view());
        return;
    }
    if (const auto inner = parse_tunnel(packet); inner && packet.tunnels < tunnels_max)
        return on_tunnel(time, packet, *inner);
    const auto segment = parse_segment(packet);
    if (!segment) return skipped_.add(packet);
    const bool is_wanted = port_ == 0 || segment->from.port == port_ || segment->to.port == port_;
    if (!is_wanted) return skipped_.add(*segment);
    if (segment->carrier == Carrier::tcp) return streams_.add(time, *segment);
    if (has_all_interfaces_ && is_second_sighting(time, *segment, packet.tunnels > 0)) return;
    on_arrival_(
        {Carrier::udp, segment->from, segment->to, time, to_bytes(segment->payload), {}, segment->missing});
}

void CaptureTraffic::on_tunnel(WallTime time, const IpPacket& outer, const InnerFrame& frame) {
    auto inner = parse_ip(frame.link_type, frame.bytes);
    if (!inner) return outer.missing == Missing::nothing ? skipped_.add_other_than_ip() : skipped_.add(outer);
    inner->tunnels = outer.tunnels + 1;
    if (inner->missing != Missing::nothing && outer.missing == Missing::fragments)
        inner->missing = outer.missing;
    on_packet(time, *inner);
}

// `tcpdump -i any` records a tunneled datagram twice: inside the tunnel, and outside it. Returns
// true for the second of the two. Each sighting is paired with at most one other, so a datagram
// that was really sent twice is shown twice.
bool CaptureTraffic::is_second_sighting(WallTime time, const Segment& datagram, bool is_in_tunnel) {
    constexpr std::size_t sightings_max = 128;
    constexpr std::chrono::seconds delay_max{1};
    const std::size_t hash = std::hash<std::string_view>{}(as_text(datagram.payload));
    auto& this_side = is_in_tunnel ? inside_ : outside_;
    auto& other_side = is_in_tunnel ? outside_ : inside_;
    const auto first = std::find_if(other_side.rbegin(), other_side.rend(), [&](const Sighting& seen) {
        return seen.payload_hash == hash && seen.from == datagram.from && seen.to == datagram.to;
    });
    if (first != other_side.rend() && time < first->time + delay_max) {
        other_side.erase(std::next(first).base());
        return true;
    }
    if (this_side.size() == sightings_max) this_side.pop_front();
    this_side.push_back({time, datagram.from, datagram.to, hash});
    return false;
}

}  // namespace memberlist::tools
