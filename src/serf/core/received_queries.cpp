#include "serf/core/received_queries.hpp"

#include <algorithm>
#include <vector>

#include "base/assert.hpp"
#include "serf/core/codec.hpp"
#include "serf/core/filters.hpp"

namespace memberlist::serf {

bool ReceivedQueries::on_query(TimePoint now, const QueryMessage& message) {
    const bool has_long_source = message.source.size() > CoreLimits::name_bytes;
    if (has_long_source || message.name.size() + message.payload.bytes.size() > CoreLimits::event_bytes) {
        context_.drop(has_long_source ? Limit::name_bytes : Limit::event_bytes, message.name);
        return false;
    }
    if (!context_.query_clock.witness(message.time)) {
        ++context_.counters.implausible_messages;
        return false;
    }
    if (message.time < first_time_) return false;
    const Novelty novelty =
        history_.add(context_.query_clock.now(), message.time, message.id, sizeof(message.id));
    if (!context_.is_news(novelty, message.name)) return false;
    last_time_ = std::max(last_time_, message.time);
    context_.count_by_name("serf.queries", message.name);
    if (is_for_us(now, message)) answer(now, message);
    return (message.flags & QueryMessage::is_not_gossiped) == 0;
}

// Name filters are checked first, so that a query for other nodes uses up none of the time budget
// for regular expressions.
bool ReceivedQueries::is_for_us(TimePoint now, const QueryMessage& message) {
    if (message.filters.items.empty()) return true;
    return pass_node_filters(message.filters, context_.config.name) && has_wanted_tags(now, message);
}

// Applications use the same few filters again and again, so the results are cached.
bool ReceivedQueries::has_wanted_tags(TimePoint now, const QueryMessage& message) {
    constexpr std::size_t verdicts_max = 64;
    constexpr std::size_t question_bytes_max = 4'096;
    const Tags tags = context_.self().member.with_tags().tags;
    std::string question = tag_question(message.filters, tags);
    if (const auto known = verdicts_.find(question); known != verdicts_.end()) return known->second;
    const std::size_t time = matching_time(message.filters, tags);
    if (time > CoreLimits::matching_time_per_query || !matching_.take(now, time)) {
        context_.drop(Limit::matching_time, message.name);
        return false;
    }
    const bool passes =
        context_.passes(pass_tag_filters(message.filters, tags, matcher_), matcher_, message.name);
    if (question.size() <= question_bytes_max && (passes || matcher_.refusal() == Matcher::Refusal::none)) {
        if (verdicts_.size() == verdicts_max) verdicts_.clear();
        verdicts_.emplace(std::move(question), passes);
    }
    return passes;
}

void ReceivedQueries::answer(TimePoint now, const QueryMessage& message) {
    const auto ip = IpAddress::from_bytes(message.address.bytes);
    if (!ip) {
        ++context_.counters.malformed_messages;
        return;
    }
    // The sender chooses the timeout, so we cap it at a day.
    constexpr Duration longest = std::chrono::hours(24);
    Open query{.source = std::string(message.source),
               .address = {.ip = *ip, .port = message.port, .scope_id = 0},
               .relay_factor = message.relay_factor,
               .deadline = now + std::clamp(Duration(message.timeout), Duration::zero(), longest)};
    if ((message.flags & QueryMessage::wants_ack) != 0 && may_answer(now, message.name))
        send(now, query, encode_response(message.time, message.id, QueryResponse::is_ack, {}));
    if (message.name.starts_with(internal_prefix)) return answer_internally(now, message, std::move(query));
    context_.outputs.push_back(Deliver{Query{.name = std::string(message.name),
                                             .payload = to_bytes(message.payload.bytes),
                                             .source = query.source,
                                             .deadline = query.deadline,
                                             .time = message.time,
                                             .id = message.id}});
    keep(now, message, std::move(query));
}

bool ReceivedQueries::may_answer(TimePoint now, std::string_view query) {
    const bool may_answer = answers_.take(now);
    if (!may_answer) context_.drop(Limit::answers, query);
    return may_answer;
}

// Returns the longest payload that our answer may have. `query_response_bytes_max` keeps packets on
// the network small, so it does not apply to the answers to our own queries.
std::size_t ReceivedQueries::room_for_answer(const QueryMessage& message, const Open& query) const {
    const bool is_ours = context_.is_self(query.source) && query.address == context_.self().member.address;
    const std::size_t limit = is_ours ? CoreLimits::answer_bytes : context_.config.query_response_bytes_max;
    // The msgpack header of a payload of 32 bytes or more is two bytes longer than the header of an
    // empty payload.
    const std::size_t overhead = encode_response(message.time, message.id, 0, {}).size() + 2;
    return limit - std::min(limit, overhead);
}

void ReceivedQueries::answer_internally(TimePoint now, const QueryMessage& message, Open query) {
    if (message.name == query_ping || !may_answer(now, message.name)) return;
    const auto answer = internal_.answer(now, message, room_for_answer(message, query));
    if (!answer) return;
    if (!answer->has_changed_keys || !context_.config.saves_keys)
        return send(now, query, encode_response(message.time, message.id, 0, answer->payload));
    constexpr Duration collecting = std::chrono::milliseconds(100);
    const bool saves_now = key_saves_.take(now);
    if (!saves_now && collected_changes_.empty())
        context_.schedule.emplace(now + collecting, SaveCollectedKeys{});
    collected_changes_.emplace_back(Key(message.time, message.id), std::move(query));
    if (saves_now) save_keys();
}

void ReceivedQueries::save_keys() {
    if (collected_changes_.empty()) return;
    const Key last = collected_changes_.back().first;
    context_.outputs.push_back(SaveKeys{last.first, last.second});
    unsaved_changes_[last] = std::exchange(collected_changes_, {});
}

void ReceivedQueries::on_keys_saved(TimePoint now, const SaveKeys& change, const Result<void>& saved) {
    const auto changes = unsaved_changes_.extract({change.time, change.query});
    if (changes.empty()) return;
    const Bytes answer = key_response(saved.has_value(), saved ? std::string() : saved.error().message());
    for (const auto& [key, query] : changes.mapped())
        send(now, query, encode_response(key.first, key.second, 0, answer));
}

// Keeps a query until the application answers it. If too many queries are open, drops the oldest,
// which the application is least likely to answer.
void ReceivedQueries::keep(TimePoint now, const QueryMessage& message, Open query) {
    MEMBERLIST_ASSERT(deadlines_.size() <= open_.size() && open_.size() <= CoreLimits::open_queries);
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) close(deadlines_.begin()->second);
    if (open_.size() >= CoreLimits::open_queries) {
        context_.drop(Limit::open_queries);
        close(open_.begin()->first);
    }
    const Key key(message.time, message.id);
    const TimePoint deadline = query.deadline;
    if (open_.emplace(key, std::move(query)).second) deadlines_.emplace(deadline, key);
}

void ReceivedQueries::close(Key key) {
    const auto query = open_.extract(key);
    MEMBERLIST_ASSERT(!query.empty());
    deadlines_.erase({query.mapped().deadline, key});
}

Result<void> ReceivedQueries::respond(TimePoint now, LamportTime time, std::uint32_t id, BytesView payload) {
    const auto found = open_.find({time, id});
    if (found == open_.end() || found->second.deadline <= now)
        return Error{Errc::timed_out, "the query is over, or was answered already"};
    Bytes response = encode_response(time, id, 0, payload);
    if (response.size() > context_.config.query_response_bytes_max)
        return Error{Errc::message_too_large, "an answer of " + std::to_string(payload.size()) +
                                                  " bytes is too large; the limit is " +
                                                  std::to_string(context_.config.query_response_bytes_max) +
                                                  " bytes, including the node's name and about 60 bytes; "
                                                  "raise query_response_bytes_max (--query-response-size)"};
    send(now, found->second, std::move(response));
    close(found->first);
    return {};
}

Bytes ReceivedQueries::encode_response(LamportTime time, std::uint32_t id, std::uint32_t flags,
                                       BytesView payload) const {
    return encode_message(MessageType::query_response,
                          QueryResponse{.time = time,
                                        .id = id,
                                        .from = context_.config.name,
                                        .flags = flags,
                                        .payload = payload.empty() ? NilableBytes() : NilableBytes(payload)});
}

void ReceivedQueries::send(TimePoint now, const Open& query, Bytes response) {
    relay(now, query, response);
    context_.outputs.push_back(SendMessage{query.source, query.address, std::move(response)});
}

// Passes the response through other members as well, in case our packet is lost. Only members that
// support version 5 of memberlist's protocol can relay.
void ReceivedQueries::relay(TimePoint now, const Open& query, const Bytes& response) {
    constexpr std::uint8_t first_with_relays = 5;
    if (query.relay_factor == 0 || context_.members.size() < query.relay_factor + std::size_t{1}) return;
    const Bytes message =
        encode_relay({.to = {.ip = query.address.ip.wire_bytes(), .port = query.address.port, .zone = {}},
                      .node = query.source},
                     response);
    if (message.size() > context_.config.query_response_bytes_max) {
        if (!context_.is_self(query.source)) context_.limits.note(Limit::relayed_bytes);
        return;
    }
    if (query.relay_factor > CoreLimits::relays_per_answer) context_.limits.note(Limit::relays_per_answer);
    std::size_t left = std::min<std::size_t>(query.relay_factor, CoreLimits::relays_per_answer);
    // Draws more members than needed, because not all of them can relay.
    const std::size_t drawn_max = 3 * left + 1;
    for (std::size_t drawn = 0; left > 0 && drawn < drawn_max; ++drawn) {
        const MemberRecord* const record = context_.members.draw(MemberKind::alive, drawn, context_.rng);
        if (record == nullptr) return;
        const KnownMember& member = record->member;
        if (context_.is_self(member.name) || member.versions.protocol_max < first_with_relays) continue;
        if (!context_.relays.take(now)) return context_.drop(Limit::relays);
        context_.outputs.push_back(SendMessage{member.name, member.address, message});
        --left;
    }
}

}  // namespace memberlist::serf
