// StateExchange: encodes and merges the state that Serf's nodes add to memberlist's push/pulls (Go:
// delegate.go LocalState, MergeRemoteState). This repairs what gossip missed: join and leave
// intents and user events, but not queries.
//
// A state names every member of the cluster, so it is read and merged in short steps, and the node
// answers pings in between. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "msgpack/reader.hpp"
#include "serf/core/membership.hpp"
#include "serf/core/received_queries.hpp"
#include "serf/core/state_codec.hpp"
#include "serf/core/user_events.hpp"

namespace memberlist::serf {

class StateExchange {
public:
    // All arguments outlive this object.
    StateExchange(Context& context, Membership& membership, UserEvents& events, ReceivedQueries& queries)
        : context_(context), membership_(membership), events_(events), queries_(queries) {}

    // Takes the Lamport times of the last event and query from before our restart. Events and
    // queries up to these times will be ignored if the first peer's clocks have passed these times.
    void resume_if_passed(LamportTime last_event, LamportTime last_query) {
        doubted_event_time_ = last_event;
        doubted_query_time_ = last_query;
    }

    Bytes encode() const;
    // Queues the state that a peer has sent in a push/pull; advance() merges it later.
    void merge(TimePoint now, BytesView state, OldEvents old_events);
    bool has_had_state() const { return last_merge_ > 0; }
    // Does one step of merging the queued states, and schedules ContinueMerge if work remains.
    void advance(TimePoint now);
    // Does the first step of merging the next queued state now, unless that step has been done.
    void begin_early(TimePoint now);

private:
    // A list or map whose elements are read one after the other.
    struct List {
        msgpack::Reader reader{BytesView(), 0};
        std::size_t left = 0;
    };
    enum class Stage : std::uint8_t { fields, left_members, status_times, lone_leaves, slots, events, end };
    struct Merge {
        Bytes state;
        std::uint64_t number = 0;
        TimePoint received;
        OldEvents old_events = OldEvents::report;
        Stage stage = Stage::fields;
        std::size_t elements = 0;  // the number of list elements handled so far
        // The scan in progress: of the whole state, of the events of one Lamport time, or of one
        // event.
        std::optional<FieldScan> scan;
        PushPullState fields;
        List list;
        // The encoded events of each time. They need sorting, because the state lists them as a
        // ring buffer that may begin at any time.
        std::multimap<LamportTime, BytesView> slots;
        LamportTime slot_time = 0;  // the Lamport time of the events in `list`
        // The names that the state lists as left, and that are not in our member table.
        std::set<std::string, std::less<>> strangers;
    };

    using Members = std::vector<const MemberRecord*>;
    Members told_members() const;
    std::vector<std::string_view> left_among(const Members& members) const;
    void merge_slice(TimePoint now, Merge& merge);
    void advance(TimePoint now, Merge& merge, std::size_t& work);
    void read_fields(Merge& merge, std::size_t& work);
    void take_over_clocks(const Merge& merge);
    void begin_stage(Merge& merge, Stage stage);
    static List open_array(BytesView array);
    void apply_name(TimePoint now, Merge& merge);
    void note_left(std::string_view name, Merge& merge);
    bool take_left(std::string_view name, Merge& merge);
    void apply_status_time(TimePoint now, Merge& merge);
    static std::optional<FieldScan> scan_element(Merge& merge, std::size_t& work);
    static void note_slot(Merge& merge, std::size_t& work);
    void apply_event(TimePoint now, Merge& merge, std::size_t& work);

    Context& context_;
    Membership& membership_;
    UserEvents& events_;
    ReceivedQueries& queries_;
    LamportTime doubted_event_time_ = 0;
    LamportTime doubted_query_time_ = 0;
    std::deque<Merge> merges_;
    std::size_t held_bytes_ = 0;
    std::uint64_t last_merge_ = 0;
};

}  // namespace memberlist::serf
