#include "debug/skipped_traffic.hpp"

#include <algorithm>

namespace memberlist::tools {

namespace {

// Returns the name of an IP protocol, by the number that IANA has assigned to it.
std::string ip_protocol_name(std::uint8_t protocol) {
    switch (protocol) {
        case 1: return "icmp";
        case 2: return "igmp";
        case 6: return "tcp";
        case 17: return "udp";
        case 47: return "gre";
        case 50: return "esp";
        case 58: return "icmpv6";
        case 132: return "sctp";
        default: return "ip-protocol-" + std::to_string(protocol);
    }
}

}  // namespace

void SkippedTraffic::add(const Segment& segment) {
    ++packets_[{segment.carrier == Carrier::udp ? "udp" : "tcp",
                std::min(segment.from.port, segment.to.port)}];
}

void SkippedTraffic::add(const IpPacket& packet) {
    const char* const suffix = packet.missing == Missing::fragments ? "-fragments" : "";
    ++packets_[{ip_protocol_name(packet.protocol) + suffix, std::nullopt}];
}

std::vector<std::pair<SkippedTraffic::Kind, std::uint64_t>> SkippedTraffic::most_first() const {
    std::vector<std::pair<Kind, std::uint64_t>> rows(packets_.begin(), packets_.end());
    std::stable_sort(rows.begin(), rows.end(),
                     [](const auto& a, const auto& b) { return a.second > b.second; });
    return rows;
}

std::string SkippedTraffic::to_text() const {
    constexpr std::size_t kinds_shown = 10;
    std::string text = "skipped packets:";
    std::size_t kinds = 0;
    std::uint64_t others = 0;
    std::optional<std::uint16_t> busiest_port;
    for (const auto& [kind, packets] : most_first()) {
        const auto& [protocol, port] = kind;
        if (!busiest_port) busiest_port = port;
        if (++kinds > kinds_shown) {
            others += packets;
            continue;
        }
        text += (kinds == 1 ? " " : ", ") + std::to_string(packets) + " " + protocol;
        if (port) text += " port " + std::to_string(*port);
    }
    if (others > 0) text += ", " + std::to_string(others) + " more that --json lists";
    if (busiest_port)
        text += "; to read another port, name it, as in --port " + std::to_string(*busiest_port);
    return text;
}

nlohmann::ordered_json SkippedTraffic::to_json() const {
    auto rows = nlohmann::ordered_json::array();
    for (const auto& [kind, packets] : most_first()) {
        auto& row = rows.emplace_back();
        row["protocol"] = kind.first;
        if (kind.second) row["port"] = *kind.second;
        row["packets"] = packets;
    }
    return rows;
}

}  // namespace memberlist::tools
