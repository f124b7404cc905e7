// EventDelivery: hands events to the application, one by one or, for applications that run a
// command for each, coalesced (Go: coalesce.go, coalesce_member.go, coalesce_user.go).
//
// When events are coalesced, each member is reported with its last change only, except that a join
// followed by an update is reported as both. Of the user events with the same name, only those with
// the latest time are reported. Large batches are reported in pieces, so that the node can answer
// pings in between. User events that are reported together come before the queries, and each kind
// is in the order of its Lamport times. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "serf/core/context.hpp"

namespace memberlist::serf {

class EventDelivery {
public:
    // `context` outlives this object.
    explicit EventDelivery(Context& context) : context_(context) {}

    void add(TimePoint now, MemberChange change, const KnownMember& member);
    void add(TimePoint now, UserEvent event);
    void flush(TimePoint now, FlushMembers);
    void flush(TimePoint now, FlushUserEvents);
    // Reports all that is collected, because the node is about to stop.
    void flush_all();
    // Sorts the user events and queries in the outputs. Call it before the outputs are taken.
    void sort_outputs();

private:
    struct MemberNews {
        MemberChange change{};
        KnownMember member;
    };
    // Collects events until none has come for `quiescent_period`, or `coalesce_period` is over.
    template <class Events>
    struct Collection {
        Events collected;
        Events due;  // the events whose collecting is over, and that are being reported
        TimePoint first{};
        TimePoint last{};
        // Whether `collected` has received an event since it was last moved to `due`.
        bool is_open = false;
    };

    bool is_immediate() const { return context_.config.coalesce_period == Duration::zero(); }
    void report_members();
    void report_user_events();
    void report(std::vector<UserEvent>& events);
    void report_collected_before(const std::string& name, LamportTime time);
    // Notes that an event was added to `events`, and schedules the task `flush` if necessary.
    // Exactly one such task is scheduled for as long as `events` has anything to report.
    template <class Events, class Flush>
    void note(TimePoint now, Collection<Events>& events, Flush flush);
    template <class Events, class Flush>
    bool is_due(TimePoint now, Collection<Events>& events, Flush flush);
    template <class Events, class Flush>
    void go_on(TimePoint now, const Collection<Events>& events, Flush flush);
    template <class Events>
    TimePoint end_of(const Collection<Events>& events) const;

    Context& context_;
    Collection<std::map<std::string, MemberNews, std::less<>>> members_;
    Collection<std::map<std::pair<LamportTime, std::string>, std::vector<UserEvent>>> user_events_;
    // For each name, the latest Lamport time among the collected user events.
    std::map<std::string, LamportTime> latest_times_;
    std::size_t user_event_bytes_ = 0;
};

}  // namespace memberlist::serf
