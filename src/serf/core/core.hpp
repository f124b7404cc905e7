// Core: one Serf node, complete except for memberlist, files, clocks and threads.
//
// Inputs are memberlist's reports, members' messages and the application's requests, each with the
// current time; outputs come out. The shell (src/serf, or a test) calls one function per input,
// takes the outputs, and calls on_deadline() when next_deadline() is reached. Not thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "serf/core/coordinates.hpp"
#include "serf/core/leave_with_intent.hpp"
#include "serf/core/own_queries.hpp"
#include "serf/core/received_queries.hpp"
#include "serf/core/snapshot.hpp"
#include "serf/core/state_exchange.hpp"

namespace memberlist::serf {

class Core {
public:
    // `matcher` outlives this object. `last_run` and `doubted` are the clocks from the snapshot
    // that our previous process wrote.
    Core(CoreConfig config, Rng rng, Matcher& matcher, const SnapshotClocks& last_run = {},
         DoubtedClocks doubted = {});
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    // Call it once, before any other function that takes a time.
    void start(TimePoint now);
    // Takes over the members in the snapshot of our previous process, and returns them in the order
    // in which to dial them.
    std::vector<SnapshotMember> remember(const Snapshot& last_run);
    bool has_outputs() const { return !context_.outputs.empty(); }
    // Returns the outputs, with the user events and queries sorted by Lamport time. To get a whole
    // packet sorted, call it only after the packet's last message.
    Outputs take_outputs();
    void on_output_failed(Output&& output) {
        if (std::holds_alternative<IntentSent>(output) || std::holds_alternative<LeaveNode>(output) ||
            std::holds_alternative<LeaveOver>(output))
            context_.outputs.push_back(std::move(output));  // or the leave would never end
    }
    void on_deadline(TimePoint now);
    std::optional<TimePoint> next_deadline() const;

    // --- what memberlist reports ---
    void on_joined(TimePoint now, const Node& node) {
        membership_.on_joined(now, node);
        note_if_rejoined(now);
    }
    void on_updated(TimePoint now, const Node& node) { membership_.on_updated(now, node); }
    void on_gone(TimePoint now, const Node& node) {
        // If memberlist has learned of this leave from a push/pull, Serf's part of that push/pull
        // has the leave intent. Merge that part first: without the intent, the member would count
        // as failed.
        if (node.state == NodeState::left) exchange_.begin_early(now);
        membership_.on_gone(now, node);
        release_events(now);
    }
    void on_suspected(const Node& node, bool is_suspected) { membership_.on_suspected(node, is_suspected); }
    void on_answered(std::string_view name, const SocketAddress& address) {
        membership_.on_answered(name, address);
    }
    // Reports progress with the seeds; a step back is ignored. The first one causes SeekingOver.
    void on_contact(TimePoint now, Contact contact);
    void on_name_conflict(TimePoint now, const Node& claimant);
    // `from`: the source of the packet.
    void on_message(TimePoint now, BytesView message, const SocketAddress& from = {});
    void on_ping_complete(const Node& peer, Duration round_trip, BytesView payload);

    // --- what memberlist asks ---
    // `limit`: the longest metadata that memberlist can announce, and so the limit of set_tags().
    Bytes metadata(std::size_t limit);
    Bytes state() const { return exchange_.encode(); }
    void merge_state(TimePoint now, BytesView state, OldEvents old_events) {
        exchange_.merge(now, state, old_events);
        note_if_rejoined(now);
        leave_.on_state_exchanged();
    }
    std::vector<Bytes> broadcasts(TimePoint now, std::size_t overhead, std::size_t limit);
    bool has_given_up(std::string_view name) const { return membership_.has_given_up(name); }
    Bytes acknowledgement() const { return encode_coordinate(coordinates_.ours()); }

    // --- what the application wants ---
    // Replaces our tags; the caller must make memberlist announce them. After the error
    // `message_too_large`, the tags are unchanged.
    Result<void> set_tags(Tags tags);
    void set_services(std::vector<LocalService> services) { events_.set_services(std::move(services)); }
    void announce_ourselves(TimePoint now) { membership_.announce_ourselves(now); }
    // Reports the past events that were skipped when others joined us, if they come again.
    void reopen_past_events() { events_.cutoff().reopen(); }
    // The steps of our own leave; LeaveWithIntent explains them.
    void leave(TimePoint now, bool is_silent = false) { leave_.start(now, is_silent); }
    void on_intent_sent(TimePoint now, LamportTime intent) { leave_.on_intent_sent(now, intent); }
    void on_node_left(TimePoint now) { leave_.on_node_left(now); }
    // Declares that `node` has left, and returns the Lamport time of that intent. The output
    // IntentSent follows with the same time.
    LamportTime force_leave(TimePoint now, const std::string& node, bool prune) {
        const LamportTime intent = membership_.force_leave(now, node, prune);
        release_events(now);
        return intent;
    }
    // Our own user events; EventOutbox explains these.
    Result<void> send_event(TimePoint now, std::string_view name, BytesView payload, bool coalesce);
    void on_shared(TimePoint now, Reach reach) {
        outbox_.on_shared(now, reach);
        release_events(now);
    }
    void hand_over(TimePoint now, OpId operation) {
        outbox_.hand_over(operation);
        release_events(now);
    }
    // Starts a query. The output DeliverReply follows for each reply, and finally with
    // QueryReply::Kind::end.
    Result<StartedQuery> ask(TimePoint now, std::string_view name, BytesView payload,
                             const QueryOptions& options);
    Duration query_timeout(const QueryOptions& options) const { return own_queries_.timeout_of(options); }
    void cancel(QueryId query) { own_queries_.cancel(query); }
    Result<void> respond(TimePoint now, const Query& query, BytesView payload) {
        return received_queries_.respond(now, query.time, query.id, payload);
    }

    void on_keys_saved(TimePoint now, const SaveKeys& change, const Result<void>& saved) {
        received_queries_.on_keys_saved(now, change, saved);
    }
    // Before the node stops: reports the events that are being coalesced.
    void flush_events() { delivery_.flush_all(); }
    // Queues an event for the application, behind the events that are already in the outputs.
    void deliver(Event event) { context_.outputs.push_back(Deliver{std::move(event)}); }

    // --- reading the state ---
    bool is_leaving() const { return membership_.is_leaving(); }
    bool has_begun_to_leave() const { return leave_.has_begun(); }
    // Whether a query would go out before we know the cluster. A node that has left seeks no more.
    bool is_seeking() const { return context_.contact == Contact::seeking && !leave_.is_over(); }
    // Whether we know of a cluster, by our seeds or our snapshot, that we have not reached.
    bool misses_its_cluster() const {
        return context_.contact != Contact::made &&
               (context_.config.has_seeds || context_.previous.has_living());
    }
    // The members that have failed, and those of our snapshot that we have not heard of since.
    std::vector<std::string> missing_members() const;
    std::size_t unsent_events() const { return outbox_.unsent(); }
    // Whether some of our own events are unsent, or no other member has shown to have them.
    bool is_sole_holder_of_events() const { return outbox_.unsent() + outbox_.unconfirmed() > 0; }
    // Whether our state may have user events that other members lack.
    bool has_events_to_hand_over() const { return context_.broadcasts.events() + outbox_.unconfirmed() > 0; }
    bool has_gossip() const {
        return !context_.broadcasts.empty() || (outbox_.is_sending() && !is_seeking());
    }
    const Context& context() const { return context_; }
    const Coordinates& coordinates() const { return coordinates_; }
    const Tags& tags() const { return tags_; }
    Stats stats() const;
    // The whole content of a new snapshot.
    std::string snapshot() const;
    // Produces snapshot() in parts, because that takes long in a large cluster. Returns the lines
    // about the next members after `last`, and advances it. `last` is empty before the first part
    // and after the final one.
    std::string next_snapshot_part(std::string& last) const;

private:
    bool handle(TimePoint now, BytesView message, const SocketAddress& from);
    template <class Message, class Handle>
    bool decode(BytesView message, const Handle& handle);
    void gossip(TimePoint now, const OwnQueries::Asked& asked);
    void send_directly(TimePoint now, const OwnQueries::Asked& asked, const std::vector<std::string>& nodes);
    void relay(TimePoint now, BytesView message);
    void perform(TimePoint now, const Task& task);
    void release_events(TimePoint now);
    void note_if_rejoined(TimePoint now);
    void measure_queues();
    LamportTime event_time_to_note() const;
    bool is_clock_unnoted() const;
    void note_clocks(const SnapshotClocks& clocks);
    SnapshotClocks clocks() const;

    Context context_;
    Tags tags_;
    std::size_t tag_bytes_max_ = 512;  // Go's limit, until metadata() receives memberlist's
    EventDelivery delivery_;
    Membership membership_;
    UserEvents events_;
    EventOutbox outbox_{context_, events_};
    LeaveWithIntent leave_{context_, membership_, outbox_};
    InternalQueries internal_queries_;
    OwnQueries own_queries_;
    ReceivedQueries received_queries_;
    StateExchange exchange_;
    Coordinates coordinates_;
    SnapshotClocks noted_clocks_;
    TimePoint next_clock_note_{};
    RateLimit backlog_warnings_{1, std::chrono::seconds(30)};
};

}  // namespace memberlist::serf
