#include "serf/core/core.hpp"

#include <algorithm>

#include "base/overloaded.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

// The Lamport clock of intents is written to the snapshot at most once per this interval. Go checks
// its clock at the same interval.
constexpr Duration clock_interval = std::chrono::milliseconds(500);

// Resets each clock from a snapshot that is too close to the highest number. A cluster of Go nodes
// can drive a clock that far, and no later time could follow.
SnapshotClocks usable(SnapshotClocks clocks) {
    for (LamportTime* const time : {&clocks.clock, &clocks.event_clock, &clocks.query_clock}) {
        if (*time > LamportClock::highest) *time = 0;
    }
    return clocks;
}

}  // namespace

Core::Core(CoreConfig config, Rng rng, Matcher& matcher, const SnapshotClocks& last_run,
           DoubtedClocks doubted)
    : context_(std::move(config), rng),
      tags_(context_.config.tags),
      delivery_(context_),
      membership_(context_, delivery_),
      events_(context_, delivery_, matcher),
      internal_queries_(context_),
      own_queries_(context_),
      received_queries_(context_, matcher, internal_queries_),
      exchange_(context_, membership_, events_, received_queries_),
      coordinates_(context_.rng),
      noted_clocks_(usable(last_run)) {
    exchange_.resume_if_passed(doubted.event_clock ? std::exchange(noted_clocks_.event_clock, 0) : 0,
                               doubted.query_clock ? std::exchange(noted_clocks_.query_clock, 0) : 0);
    context_.clock.restore(noted_clocks_.clock);
    context_.event_clock.restore(noted_clocks_.event_clock);
    context_.query_clock.restore(noted_clocks_.query_clock);
    events_.cutoff().skip_before(noted_clocks_.event_clock + 1);
    received_queries_.ignore_before(noted_clocks_.query_clock + 1);
}

void Core::start(TimePoint now) {
    context_.schedule.emplace(now + context_.config.reap_interval, Reap{});
    next_clock_note_ = now + clock_interval;
    const Duration queue_check_interval = context_.config.queue_check_interval;
    if (context_.config.has_metrics && queue_check_interval > Duration::zero())
        context_.schedule.emplace(now + queue_check_interval, MeasureQueues{});
}

std::vector<SnapshotMember> Core::remember(const Snapshot& last_run) {
    context_.previous = PreviousMembers(last_run, context_.config.name);
    if (context_.previous.has_living()) context_.contact = Contact::seeking;
    return context_.previous.in_dialing_order(context_.rng);
}

// --- messages ------------------------------------------------------------------------------------

void Core::on_message(TimePoint now, BytesView message, const SocketAddress& from) {
    if (message.empty()) return;
    if (message.size() > CoreLimits::message_bytes) return context_.drop(Limit::message_bytes);
    if (!handle(now, message, from)) return;
    switch (static_cast<MessageType>(message.front())) {
        case MessageType::user_event: return context_.broadcasts.queue_event(message);
        case MessageType::query: return context_.broadcasts.queue_query(message);
        default: return context_.broadcasts.queue_intent(message);
    }
}

// Returns whether to gossip the message on to other members.
bool Core::handle(TimePoint now, BytesView message, const SocketAddress& from) {
    switch (static_cast<MessageType>(message.front())) {
        case MessageType::leave_intent:
            return decode<LeaveIntent>(
                message, [&](const auto& intent) { return membership_.on_leave_intent(now, intent); });
        case MessageType::join_intent:
            return decode<JoinIntent>(
                message, [&](const auto& intent) { return membership_.on_join_intent(now, intent); });
        case MessageType::user_event:
            return decode<UserEventMessage>(message,
                                            [&](const auto& event) { return events_.on_event(now, event); });
        case MessageType::query:
            return decode<QueryMessage>(
                message, [&](const auto& query) { return received_queries_.on_query(now, query); });
        case MessageType::query_response:
            return decode<QueryResponse>(message, [&](const auto& response) {
                own_queries_.on_response(now, response, from);
                return false;
            });
        case MessageType::relay: relay(now, message); return false;
        default: break;
    }
    ++context_.counters.malformed_messages;
    context_.log(LogLevel::debug, "received a message of unknown type " + std::to_string(message.front()));
    return false;
}

template <class Message, class Handle>
bool Core::decode(BytesView message, const Handle& handle) {
    const auto decoded = decode_body<Message>(message.subspan(1));
    if (decoded) return handle(*decoded);
    ++context_.counters.malformed_messages;
    context_.log(LogLevel::debug, "received a malformed message of type " + std::to_string(message.front()));
    return false;
}

std::vector<Bytes> Core::broadcasts(TimePoint now, std::size_t overhead, std::size_t limit) {
    release_events(now);
    // Go warns at the same depth, and as often (serf.go checkQueueDepth).
    const std::size_t depth = context_.broadcasts.events() + context_.broadcasts.queries() + outbox_.unsent();
    if (depth >= 128 && backlog_warnings_.take(now))
        context_.log(LogLevel::warn, "a backlog of " + std::to_string(depth) + " events and queries waits");
    std::vector<Bytes> messages = context_.broadcasts.take(overhead, limit, context_.members.size());
    for (const Bytes& message : messages) outbox_.on_gossiped(message);
    return messages;
}

// Relays an answer to the member that asked. Go relays any message to any address. We relay only
// answers, and only to members: a packet of nested relays could keep the cluster busy.
void Core::relay(TimePoint now, BytesView message) {
    BytesView answer;
    const auto header = decode_body<RelayHeader>(message.subspan(1), &answer);
    const MemberRecord* const to = header ? context_.members.find(header->node) : nullptr;
    if (to == nullptr || answer.empty() ||
        static_cast<MessageType>(answer.front()) != MessageType::query_response ||
        IpAddress::from_bytes(header->to.ip.bytes) != to->member.address.ip ||
        header->to.port != to->member.address.port) {
        ++context_.counters.malformed_messages;
        return;
    }
    if (!context_.relays.take(now)) return context_.drop(Limit::relays);
    context_.outputs.push_back(SendMessage{to->member.name, to->member.address, to_bytes(answer)});
}

void Core::on_ping_complete(const Node& peer, Duration round_trip, BytesView payload) {
    const auto theirs = decode_coordinate(payload);
    MemberRecord* const record = context_.members.find(peer.name);
    if (!theirs || record == nullptr) return;
    const Coordinate before = coordinates_.ours();
    if (!coordinates_.update(*theirs, round_trip, record->round_trips))
        return context_.count("serf.coordinate.rejected");
    record->coordinate = *theirs;
    if (round_trip == Duration::zero()) context_.count("serf.coordinate.zero-rtt");
    const std::chrono::duration<double, std::milli> moved = before.distance_to(coordinates_.ours());
    context_.sample("serf.coordinate.adjustment-ms", moved.count());
}

// --- our user events -----------------------------------------------------------------------------

Result<void> Core::send_event(TimePoint now, std::string_view name, BytesView payload, bool coalesce) {
    if (auto added = outbox_.add(now, name, payload, coalesce); !added) return added;
    release_events(now);
    return {};
}

void Core::release_events(TimePoint now) {
    outbox_.release(now);
    leave_.on_events_released(now);
}

void Core::on_contact(TimePoint now, Contact contact) {
    if (contact <= context_.contact) return;
    if (context_.contact == Contact::seeking) context_.outputs.push_back(SeekingOver{});
    context_.contact = contact;
    release_events(now);
}

// Without seeds, memberlist is ready at once. We are once we know the cluster's clocks and a peer.
void Core::note_if_rejoined(TimePoint now) {
    if (!context_.config.has_seeds && exchange_.has_had_state() && context_.has_peers())
        on_contact(now, Contact::made);
}

// --- queries -------------------------------------------------------------------------------------

Result<StartedQuery> Core::ask(TimePoint now, std::string_view name, BytesView payload,
                               const QueryOptions& options) {
    auto asked = own_queries_.ask(now, name, payload, options);
    if (!asked) return asked.error();
    if (options.is_direct) {
        send_directly(now, *asked, options.nodes);
    } else {
        gossip(now, *asked);
    }
    return asked->query;
}

// Sends a query straight to `nodes`. The query's flag `is_not_gossiped` tells them not to pass it
// on. Go's nodes honor that flag, but never set it.
void Core::send_directly(TimePoint now, const OwnQueries::Asked& asked,
                         const std::vector<std::string>& nodes) {
    for (const std::string& name : nodes) {
        const MemberRecord* const to = context_.members.find(name);
        if (context_.is_self(name)) {
            handle(now, asked.message, context_.self().member.address);
        } else if (to != nullptr && !is_gone(*to)) {
            context_.outputs.push_back(SendMessage{name, to->member.address, asked.message});
        }
    }
}

// Gossips a query of ours. Our own node handles the query too, because it may be among the members
// that are asked.
void Core::gossip(TimePoint now, const OwnQueries::Asked& asked) {
    handle(now, asked.message, context_.self().member.address);
    context_.broadcasts.queue_query(asked.message);
}

void Core::on_name_conflict(TimePoint now, const Node& claimant) {
    if (!context_.is_self(claimant.name) || !context_.config.resolves_name_conflicts) return;
    const auto asked = own_queries_.ask_for_our_name(now, KnownMember::from(claimant).with_tags());
    if (asked) gossip(now, *asked);
}

Bytes Core::metadata(std::size_t limit) {
    tag_bytes_max_ = limit;
    return encode_tags(tags_);
}

Result<void> Core::set_tags(Tags tags) {
    const std::size_t bytes = encode_tags(tags).size();
    if (bytes > tag_bytes_max_)
        return Error{Errc::message_too_large, "the tags take " + std::to_string(bytes) +
                                                  " bytes, must take at most " +
                                                  std::to_string(tag_bytes_max_)};
    tags_ = std::move(tags);
    return {};
}

// --- time ----------------------------------------------------------------------------------------

std::optional<TimePoint> Core::next_deadline() const {
    if (context_.schedule.empty()) return std::nullopt;
    const TimePoint first = std::min(context_.schedule.begin()->first, leave_.deadline());
    return is_clock_unnoted() ? std::min(first, next_clock_note_) : first;
}

// Performs the tasks that are due. A task that one of them schedules for `now` waits for the next
// call, so that this call is sure to end.
void Core::on_deadline(TimePoint now) {
    if (is_clock_unnoted() && now >= next_clock_note_) {
        note_clocks({clocks().clock, noted_clocks_.event_clock, noted_clocks_.query_clock});
        next_clock_note_ = now + clock_interval;
    }
    leave_.on_deadline(now);
    std::multimap<TimePoint, Task> due;
    while (!context_.schedule.empty() && context_.schedule.begin()->first <= now)
        due.insert(context_.schedule.extract(context_.schedule.begin()));
    try {
        for (; !due.empty(); due.erase(due.begin())) perform(now, due.begin()->second);
    } catch (const std::bad_alloc&) {
        context_.schedule.merge(due);  // the unfinished tasks are tried again in the next call
        throw;
    }
}

void Core::perform(TimePoint now, const Task& task) {
    std::visit(Overloaded{
                   [&](const Reap&) {
                       context_.limits.renew(now);
                       const bool is_done = membership_.reap(now);
                       release_events(now);
                       context_.schedule.emplace(is_done ? now + context_.config.reap_interval : now, Reap{});
                   },
                   [&](const EndIntent& intent) { membership_.end_intent(intent.time); },
                   [&](const EndQuery& query) { own_queries_.end(query.time); },
                   [&](const ContinueMerge&) { exchange_.advance(now); },
                   [&](const SaveCollectedKeys&) { received_queries_.save_keys(); },
                   [&](const MeasureQueues&) {
                       measure_queues();
                       context_.schedule.emplace(now + context_.config.queue_check_interval, MeasureQueues{});
                   },
                   [&](const auto& flush) { delivery_.flush(now, flush); },
               },
               task);
}

std::vector<std::string> Core::missing_members() const {
    std::vector<std::string> names;
    for (const std::string_view name : context_.previous.names()) names.emplace_back(name);
    for (const auto& [name, record] : context_.members.records()) {
        if (record.member.status == MemberStatus::failed && !context_.is_self(name)) names.push_back(name);
    }
    return names;
}

Stats Core::stats() const {
    Stats stats = context_.counters;
    stats.members = context_.members.size();
    stats.failed = context_.members.count(MemberStatus::failed);
    stats.left = context_.members.count(MemberStatus::left);
    stats.member_time = context_.clock.now();
    stats.event_time = context_.event_clock.now();
    stats.query_time = context_.query_clock.now();
    stats.queued_intents = context_.broadcasts.intents();
    stats.queued_events = context_.broadcasts.events() + outbox_.unsent();
    stats.queued_queries = context_.broadcasts.queries();
    stats.coordinate_resets = coordinates_.resets();
    return stats;
}

void Core::measure_queues() {
    const Broadcasts& queues = context_.broadcasts;
    context_.sample("serf.queue.Intent", static_cast<double>(queues.intents()));
    context_.sample("serf.queue.Event", static_cast<double>(queues.events() + outbox_.unsent()));
    context_.sample("serf.queue.Query", static_cast<double>(queues.queries()));
}

// --- the snapshot --------------------------------------------------------------------------------

SnapshotClocks Core::clocks() const {
    return {.clock = context_.clock.now() - 1,
            .event_clock = event_time_to_note(),
            .query_clock = std::max(received_queries_.last_time(), noted_clocks_.query_clock)};
}

// Returns the event time to write to the snapshot. After a restart, the node skips all events up to
// this time. Members stop gossiping to a node that leaves, so such a node hears only some events,
// and the time must not advance past an event that it has missed. Go records no event once it
// leaves (snapshot.go flushEvent), and so also repeats the events before the first missed one.
LamportTime Core::event_time_to_note() const {
    LamportTime time = noted_clocks_.event_clock;
    if (!is_leaving()) return std::max(events_.last_time(), time);
    while (events_.history().has(time + 1)) ++time;
    return time;
}

bool Core::is_clock_unnoted() const {
    return context_.config.keeps_snapshot && clocks().clock != noted_clocks_.clock;
}

void Core::note_clocks(const SnapshotClocks& clocks) {
    std::string lines = snapshot_lines(clocks, noted_clocks_);
    if (!lines.empty()) context_.outputs.push_back(AppendSnapshot{std::move(lines)});
    noted_clocks_ = clocks;
}

// The times of new events go into the snapshot before the events are reported, so that a node that
// crashes does not report an event again.
Outputs Core::take_outputs() {
    delivery_.sort_outputs();
    Outputs& outputs = context_.outputs;
    if (context_.config.keeps_snapshot) {
        const auto count = outputs.end() - outputs.begin();
        const SnapshotClocks now = clocks();
        note_clocks({noted_clocks_.clock, now.event_clock, now.query_clock});
        std::rotate(outputs.begin(), outputs.begin() + count, outputs.end());
    }
    return std::exchange(outputs, {});
}

std::string Core::snapshot() const {
    std::string text;
    std::string last;
    do text += next_snapshot_part(last);
    while (!last.empty());
    return text;
}

std::string Core::next_snapshot_part(std::string& last) const {
    constexpr std::size_t members_per_part = 1'000;
    std::string text = last.empty() ? context_.previous.lines() : std::string();
    auto members = context_.members.after(last, members_per_part);
    for (KnownMember& member : members) {
        // Our own line shows whose snapshot this is, also after a leave.
        if (context_.is_self(member.name)) member.status = MemberStatus::alive;
        if (member.status != MemberStatus::left && fits_snapshot(member))
            text += snapshot_line(member) + '\n';
    }
    last = members.size() == members_per_part ? members.back().name : std::string();
    return last.empty() ? text + snapshot_lines(clocks()) : text;
}

}  // namespace memberlist::serf
