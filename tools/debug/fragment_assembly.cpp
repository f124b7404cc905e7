#include "debug/fragment_assembly.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::tools {

std::size_t FragmentAssembly::Waiting::gapless_bytes() const {
    std::size_t bytes = 0;
    for (const auto& [offset, end] : ranges) {
        if (offset > bytes) break;
        bytes = std::max(bytes, end);
    }
    return bytes;
}

std::optional<JoinedPacket> FragmentAssembly::add(WallTime time, const IpPacket& fragment) {
    const Key key{fragment.id, fragment.from, fragment.to, fragment.protocol, fragment.tunnels};
    const auto [found, is_new] = waiting_.try_emplace(key);
    if (is_new) by_age_.push_back(key);
    Waiting& waiting = found->second;
    auto& [first_time, header, payload] = waiting.packet;
    if (waiting.ranges.empty()) {
        first_time = time;
        header = {.from = fragment.from,
                  .to = fragment.to,
                  .protocol = fragment.protocol,
                  .payload = {},
                  .id = fragment.id,
                  .tunnels = fragment.tunnels};
    }
    if (fragment.offset == 0 && fragment.uncaptured_bytes > 0) {
        JoinedPacket beginning{time, header, to_bytes(fragment.payload)};
        beginning.header.missing = Missing::fragments;
        waiting.was_returned = true;
        return beginning;
    }
    const std::size_t end = fragment.offset + fragment.payload.size();
    if (end > payload_bytes_max || waiting.ranges.size() == fragments_max) return std::nullopt;
    payload.reserve(end);  // resize() alone may allocate twice as much
    payload.resize(std::max(payload.size(), end));
    std::ranges::copy(fragment.payload, payload.begin() + static_cast<std::ptrdiff_t>(fragment.offset));
    std::size_t& known_end = waiting.ranges[fragment.offset];
    known_end = std::max(known_end, end);
    if (!fragment.has_more_fragments) waiting.total_bytes = end + fragment.uncaptured_bytes;
    if (!waiting.total_bytes || waiting.gapless_bytes() < *waiting.total_bytes) return std::nullopt;

    payload.resize(*waiting.total_bytes);
    waiting.ranges.clear();
    waiting.total_bytes.reset();
    waiting.was_returned = true;
    return JoinedPacket{first_time, header, std::exchange(payload, {})};
}

std::optional<JoinedPacket> FragmentAssembly::take_overdue(WallTime now) {
    while (!by_age_.empty()) {
        const auto oldest = waiting_.find(by_age_.front());
        if (waiting_.size() < packets_max && oldest->second.packet.time + wait_max > now) break;
        Waiting waiting = std::move(oldest->second);
        waiting_.erase(oldest);
        by_age_.pop_front();
        if (waiting.was_returned) continue;
        waiting.packet.payload.resize(waiting.gapless_bytes());
        waiting.packet.header.missing = Missing::fragments;
        return std::move(waiting.packet);
    }
    return std::nullopt;
}

}  // namespace memberlist::tools
