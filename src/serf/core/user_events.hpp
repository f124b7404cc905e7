// UserEvents: events that applications send to all members (Go: serf.go UserEvent,
// handleUserEvent). A member that misses one gets it with the next push/pull. Not thread-safe.
#pragma once

#include "base/seams/local_services.hpp"
#include "serf/core/event_cutoff.hpp"
#include "serf/core/event_delivery.hpp"
#include "serf/core/filters.hpp"
#include "serf/core/history.hpp"
#include "serf/core/matcher.hpp"
#include "serf/core/messages.hpp"
#include "serf/core/unconfirmed_events.hpp"

namespace memberlist::serf {

class UserEvents {
public:
    struct Past {
        // A hash of the name and the payload, because comparing large payloads takes long.
        std::size_t hash = 0;
        std::string name;
        Bytes payload;
        bool has_payload = false;  // nil and empty differ on the wire

        friend bool operator==(const Past& a, const Past& b) {
            return a.hash == b.hash && a.name == b.name && a.payload == b.payload;
        }
    };

    // The arguments outlive this object.
    UserEvents(Context& context, EventDelivery& delivery, Matcher& matcher)
        : context_(context), delivery_(delivery), matcher_(matcher), hash_(context.config.hash_key) {}

    // Handles a gossiped event. Returns whether to gossip it on to other members.
    bool on_event(TimePoint now, const UserEventMessage& message) {
        return receive(now, message, cutoff_.for_gossip());
    }
    // Handles one of the past events that a peer's push/pull state lists.
    void on_past_event(TimePoint now, const UserEventMessage& message) {
        receive(now, message, cutoff_.for_history());
    }
    // An event of ours takes these two steps, perhaps at different times. The first adds it to our
    // state, and keeps us from reporting the copies that come back.
    void remember_ours(const UserEventMessage& message) { remember(message); }
    void report(TimePoint now, const UserEventMessage& message);

    UnconfirmedEvents& unconfirmed() { return unconfirmed_; }
    EventCutoff& cutoff() { return cutoff_; }
    void set_services(std::vector<LocalService> services) { services_ = std::move(services); }
    const History<Past>& history() const { return history_; }
    // The latest Lamport time among the events that were received or that the cutoff skips.
    LamportTime last_time() const {
        const LamportTime first = cutoff_.for_history();
        return first > last_time_ ? first - 1 : last_time_;
    }

private:
    bool receive(TimePoint now, const UserEventMessage& message, LamportTime first_time);
    bool remember(const UserEventMessage& message);
    bool is_for_us(TimePoint now, const UserEventMessage& message);

    Context& context_;
    EventDelivery& delivery_;
    Matcher& matcher_;
    std::vector<LocalService> services_;
    MatchingBudget matching_;
    const KeyedHash hash_;
    History<Past> history_;
    EventCutoff cutoff_;
    UnconfirmedEvents unconfirmed_;
    LamportTime last_time_ = 0;
};

}  // namespace memberlist::serf
