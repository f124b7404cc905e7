// SkippedTraffic counts the packets of a capture that are not shown, by protocol and port. Its size
// is bounded by the number of ports.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "debug/capture_frame.hpp"

namespace memberlist::tools {

class SkippedTraffic {
public:
    // Counts the segment under the lower of its two ports, because clients get high port numbers.
    void add(const Segment& segment);
    // Counts a packet whose ports are unknown.
    void add(const IpPacket& packet);
    void add_other_than_ip() { ++packets_[{"non-ip", std::nullopt}]; }

    bool is_empty() const { return packets_.empty(); }
    // Returns a line with the most frequent kinds, such as "skipped packets: 90 udp port 8301, 2
    // icmp", followed by a hint on how to read another port.
    std::string to_text() const;
    // [{"protocol", "port", "packets"}] for all kinds; "port" is optional.
    nlohmann::ordered_json to_json() const;

private:
    using Kind = std::pair<std::string, std::optional<std::uint16_t>>;  // protocol and port

    std::vector<std::pair<Kind, std::uint64_t>> most_first() const;

    std::map<Kind, std::uint64_t> packets_;
};

}  // namespace memberlist::tools
