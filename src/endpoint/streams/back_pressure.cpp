#include "endpoint/streams/back_pressure.hpp"

#include <algorithm>

namespace memberlist::endpoint {

namespace {

// Returns a predicate for the streams that have been busy after `since`. A kept stream never counts
// as busy: it may never end, and its peer repeats what we do not confirm.
auto busy_since(const SessionTable& table, TimePoint since) {
    return [&table, since](StreamId id) {
        const Session& session = table.at(id);
        // An answer may take seconds on a slow link, and the system does not tell us how it
        // progresses. The stream's deadline bounds that time.
        const bool is_being_answered =
            (session.is_push_pull || session.awaits_slot) && session.state != SessionState::listening;
        return !session.conversation->is_kept() &&
               (is_being_answered || session.is_at_work() || session.is_paused || session.progressed > since);
    };
}

}  // namespace

Admission BackPressure::admission(const IpAddress& from) const {
    const StreamSlots& slots = table.accepted();
    const auto is_busy = busy_since(table, now - limits.accepted_grace);
    const std::size_t accepted_max = limits.accepted_max_among(members);
    if (slots.of_source(from) < limits.accepted_per_source_max && slots.total() < accepted_max) {
        // Once three quarters of the stream slots are taken, a new stream waits if its address
        // already has `few` busy streams.
        constexpr int few = 4;
        const bool is_crowded = slots.total() >= accepted_max - accepted_max / 4;
        return is_crowded && std::ranges::count_if(slots.of_address(from), is_busy) >= few ? Admission::busy
                                                                                           : Admission::open;
    }
    const auto idle = candidate(from);
    if (!idle) return Admission::busy;
    const Session& session = table.at(idle->id);
    if (session.conversation->is_kept()) return Admission::open;
    const bool is_source_busy = std::ranges::any_of(slots.by_address(from), [&](const auto& address) {
        return std::ranges::any_of(address.second, is_busy);
    });
    // Streams that share a slow link stall in turn, each for seconds. So while a source is busy,
    // none of its streams is closed to make room for another of its own.
    if (is_source_busy && slots.of_source(from) >= limits.accepted_per_source_max) return Admission::busy;
    const Duration age = now - session.opened;
    if (age >= limits.accepted_grace) return Admission::open;
    // Even the stream of an address that has more than its share gets a moment to speak. In a burst
    // of joins, its request may only be unread as yet.
    if (idle->at_once) return age >= limits.accepted_grace / 4 ? Admission::open : Admission::busy;
    return is_source_busy ? Admission::busy : Admission::full;
}

std::optional<StreamSlots::Candidate> BackPressure::push_pull_candidate() const {
    const StreamSlots::Ids& rivals = table.push_pulls().all();
    const auto idle = std::ranges::find_if_not(rivals, busy_since(table, now - limits.accepted_grace));
    if (idle == rivals.end()) return std::nullopt;
    return StreamSlots::Candidate{.id = *idle};
}

std::optional<StreamSlots::Candidate> BackPressure::candidate(const IpAddress& from) const {
    const StreamSlots& slots = table.accepted();
    const bool is_source_full = slots.of_source(from) >= limits.accepted_per_source_max;
    const auto oldest = is_source_full ? slots.oldest_of_busiest(from) : slots.oldest();
    if (!oldest) return std::nullopt;
    const auto& rivals = is_source_full ? slots.of_address(table.at(oldest->id).peer.ip) : slots.all();
    const auto idle = std::ranges::find_if_not(rivals, busy_since(table, now - limits.accepted_grace));
    if (idle == rivals.end()) return std::nullopt;
    return StreamSlots::Candidate{.id = *idle, .at_once = oldest->at_once};
}

bool BackPressure::must_pause(StreamId id) const {
    const Session& session = table.at(id);
    if (table.held_bytes() <= limits.held_bytes_max / 2 || session.received_bytes < progress_bytes)
        return false;
    if (!session.is_accepted() || session.is_at_work()) return false;
    const auto& siblings = table.accepted().of_address(session.peer.ip);
    // Pause this stream if an older stream of the same address is busy. Overtaking a stalled stream
    // does that stream no harm, so we wait only a quarter of the time that we would wait before
    // closing it.
    return std::any_of(siblings.begin(), siblings.find(id),
                       busy_since(table, now - limits.accepted_grace / 4));
}

}  // namespace memberlist::endpoint
