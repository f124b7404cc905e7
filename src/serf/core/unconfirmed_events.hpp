// UnconfirmedEvents: the user events that we have sent, and that no other member has shown to have.
//
// Serf has no acknowledgement for events. But each member gossips an event on, also to its sender,
// and lists it in its push/pull state, so an event that comes back has arrived. Go keeps no such
// record. EventOutbox bounds the size. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "serf/core/messages.hpp"

namespace memberlist::serf {

// An event of the application, apart from its Lamport time.
struct OwnEvent {
    std::string name;
    Bytes payload;
    bool coalesce = false;

    // The result refers to this object.
    UserEventMessage at(LamportTime time) const {
        return {.time = time,
                .name = name,
                .payload = payload.empty() ? NilableBytes() : NilableBytes(payload),
                .coalesce = coalesce};
    }
};

class UnconfirmedEvents {
public:
    void add(LamportTime time, OwnEvent event) {
        events_.emplace(time, std::move(event));
        ++sent_into_silence_;
    }
    // Call it with each event that another member sends us, also if it is no news.
    void on_received(const UserEventMessage& message) {
        const auto ours = events_.find(message.time);
        if (ours == events_.end() || ours->second.name != message.name ||
            !std::ranges::equal(ours->second.payload, message.payload.bytes))
            return;
        events_.erase(ours);
        on_answer();
    }
    // A member has shown that it hears us.
    void on_answer() { sent_into_silence_ = 0; }
    // Forgets the events from the time `first` up to, but not including, the time `end`.
    void forget(LamportTime first, LamportTime end) {
        if (first < end) events_.erase(events_.lower_bound(first), events_.lower_bound(end));
    }
    // There must be one.
    std::pair<LamportTime, OwnEvent> take_oldest() {
        auto oldest = events_.extract(events_.begin());
        return {oldest.key(), std::move(oldest.mapped())};
    }

    std::size_t size() const { return events_.size(); }
    // How far the oldest is behind `clock`; zero if there is none.
    LamportTime lag(LamportTime clock) const { return events_.empty() ? 0 : clock - events_.begin()->first; }
    // How many events we have sent since a member last showed that it hears us.
    std::size_t sent_into_silence() const { return sent_into_silence_; }

private:
    std::map<LamportTime, OwnEvent> events_;
    std::size_t sent_into_silence_ = 0;
};

}  // namespace memberlist::serf
