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

namespace memberlist::serf {

// An event of the application, apart from its Lamport time.
struct OwnEvent {
    std::string name;
    Bytes payload;
    bool coalesce = false;
    bool is_gossiped = false;  // it has gone out in at least one packet

    // The result refers to this object.
    UserEventMessage at(LamportTime time) const {
        const NilableBytes bytes = payload.empty() ? NilableBytes() : NilableBytes(payload);
        return {.time = time, .name = name, .payload = bytes, .coalesce = coalesce};
    }
};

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
    // state, and returns whether it is news.
    bool remember(const UserEventMessage& message);
    void report(TimePoint now, const UserEventMessage& message);

    // The events that we have sent, and that no other member has shown to have. Serf has no
    // acknowledgements, but members gossip an event on, also to its sender, and list it in states.
    std::map<LamportTime, OwnEvent>& unconfirmed() { return unconfirmed_; }
    OwnEvent* find_unconfirmed(const UserEventMessage& message);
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
    bool is_for_us(TimePoint now, const UserEventMessage& message);

    Context& context_;
    EventDelivery& delivery_;
    Matcher& matcher_;
    std::vector<LocalService> services_;
    MatchingBudget matching_;
    const KeyedHash hash_;
    History<Past> history_;
    EventCutoff cutoff_;
    std::map<LamportTime, OwnEvent> unconfirmed_;
    LamportTime last_time_ = 0;
};

}  // namespace memberlist::serf
