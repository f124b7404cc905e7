#include "debug/capture_copies.hpp"

#include <algorithm>
#include <array>

namespace memberlist::tools {

namespace {

std::uint64_t hash_of(BytesView bytes) { return std::hash<std::string_view>{}(as_text(bytes)); }

template <class Numbers>
std::string_view text_of(const Numbers& numbers) {
    return {reinterpret_cast<const char*>(&numbers), sizeof numbers};
}

std::uint64_t header_hash_of(const IpPacket& packet, const Segment& segment) {
    // An IPv6 packet has an ID only in those places where it is in fragments.
    const bool has_lasting_id = packet.from.is_v4() || packet.is_fragment();
    const std::array<std::uint64_t, 12> fields{hash_of(packet.from.wire_bytes()),
                                               hash_of(packet.to.wire_bytes()),
                                               packet.protocol,
                                               has_lasting_id ? packet.id : 0,
                                               packet.offset,
                                               packet.has_more_fragments,
                                               segment.from.port,
                                               segment.to.port,
                                               segment.sequence,
                                               segment.is_first,
                                               segment.is_last,
                                               segment.is_reset};
    return std::hash<std::string_view>{}(text_of(fields));
}

}  // namespace

Fingerprint::Fingerprint(const IpPacket& packet, const Segment& segment)
    : Fingerprint(header_hash_of(packet, segment), segment.payload, segment.missing == Missing::nothing) {}

Fingerprint::Fingerprint(const IpPacket& packet)
    : Fingerprint(header_hash_of(packet, {}), packet.payload, packet.missing == Missing::nothing) {}

// Such a frame may be padded in some places, so nothing says where its content ends.
Fingerprint::Fingerprint(BytesView content) : Fingerprint(0, content, false) {}

Fingerprint::Fingerprint(std::uint64_t header_hash, BytesView payload, bool is_whole)
    : captured_bytes_(payload.size()) {
    constexpr std::size_t beginning_bytes_max = 64;
    const BytesView beginning = payload.first(std::min(payload.size(), beginning_bytes_max));
    text_.reserve(beginning.size() + 2 * sizeof header_hash);
    text_.append(text_of(header_hash)).append(as_text(beginning));
    if (is_whole) text_.append(text_of(hash_of(payload)));
}

Sighting CopyFilter::add(WallTime time, const CapturePlace& place, const Fingerprint& fingerprint) {
    Packet& packet = packet_with(fingerprint.text());
    const bool is_recent = time < packet.time + delay_max && packet.time < time + delay_max;
    if (!is_recent) packet = {};
    if (packet.count_in(place) > packet.originals) {
        ++packet.originals;
        packet.time = time;
        packet.captured_bytes = fingerprint.captured_bytes();
        return Sighting::original;
    }
    if (fingerprint.captured_bytes() <= packet.captured_bytes) return Sighting::copy;
    packet.captured_bytes = fingerprint.captured_bytes();
    return Sighting::longer_copy;
}

// A bridge may flood a packet to hundreds of interfaces. The first few places suffice to count how
// often it was sent, so each sighting in a further place passes for the first one there.
std::uint64_t CopyFilter::Packet::count_in(const CapturePlace& place) {
    constexpr std::size_t places_max = 8;
    for (auto& [known, count] : sightings) {
        if (known == place) return ++count;
    }
    if (sightings.size() < places_max) sightings.emplace_back(place, 1);
    return 1;
}

// In the order of the map, a fingerprint stands right before those of which it is a prefix.
CopyFilter::Packet& CopyFilter::packet_with(const std::string& fingerprint) {
    const auto next = packets_.lower_bound(fingerprint);
    if (next != packets_.end() && next->first.starts_with(fingerprint)) return next->second;
    if (next != packets_.begin()) {
        auto& [shorter, packet] = *std::prev(next);
        if (fingerprint.starts_with(shorter)) return packet;
    }
    by_age_.push_back(packets_.try_emplace(next, fingerprint));
    if (by_age_.size() > packets_max) {
        packets_.erase(by_age_.front());
        by_age_.pop_front();
    }
    return by_age_.back()->second;
}

}  // namespace memberlist::tools
