#include "tables/news.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::tables {

void News::add(std::string_view writer, std::uint64_t version) {
    std::uint64_t& since = fresh_.try_emplace(std::string(writer), version).first->second;
    since = std::min(since, version);
}

void News::send_due(TimePoint now) {
    if (now < next_deadline()) return;
    next_round_ = now + context_.timing.round;
    const std::vector<Bytes> packets = take_round();
    MEMBERLIST_ASSERT(fresh_.empty());
    for (const std::string& member : partners_.pick_for_news()) {
        for (const Bytes& packet : packets)
            context_.out.sends.push_back({.kind = Outputs::Send::news, .member = member, .payload = packet});
    }
}

// Returns the packets to send now: the new changes, and the changes of the previous send again in
// case they were lost. Under steady writes these costly repeats are left out, because a writer's
// next change soon reveals a loss. After a short burst no further change follows, so the repeats
// are needed.
std::vector<Bytes> News::take_round() {
    constexpr std::uint64_t burst_rounds_max = 20;
    const Versions repeated = std::exchange(sent_once_, fresh_);
    for (const auto& [writer, version] : repeated) add(writer, version);
    std::vector<Bytes> with_repeats = pack(std::exchange(fresh_, {}));
    crowded_rounds_ = with_repeats.size() > 1 && !sent_once_.empty() ? crowded_rounds_ + 1 : 0;
    if (crowded_rounds_ <= burst_rounds_max) return with_repeats;
    return pack(sent_once_);
}

// Packs our own change first, and then the changes of the writers that follow us by name. If not
// all changes fit, each member thus leaves out different changes.
std::vector<Bytes> News::pack(const Versions& changes) {
    constexpr std::size_t packets_max = 4;
    const Bytes start = begin_message(Message::news);
    const std::size_t room = context_.packet_bytes - std::min(context_.packet_bytes, start.size());
    std::vector<Bytes> packets;
    auto change = changes.lower_bound(context_.self);
    for (std::size_t i = 0; i < changes.size(); ++i, ++change) {
        if (change == changes.end()) change = changes.begin();
        Bytes section;
        replicas_.append_news(change->first, change->second, room, section);
        if (section.empty()) continue;
        if (packets.empty() || packets.back().size() + section.size() > context_.packet_bytes) {
            if (packets.size() == packets_max) break;
            packets.push_back(start);
        }
        append(packets.back(), section);
    }
    return packets;
}

}  // namespace memberlist::tables
