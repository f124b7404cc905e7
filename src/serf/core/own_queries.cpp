#include "serf/core/own_queries.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"
#include "serf/core/codec.hpp"
#include "serf/core/internal_queries.hpp"

namespace memberlist::serf {

namespace {

constexpr Duration timeout_max = std::chrono::hours(24);

}  // namespace

Duration OwnQueries::timeout_of(const QueryOptions& options) const {
    if (options.timeout > Duration::zero()) return std::min(options.timeout, timeout_max);
    const double members = static_cast<double>(context_.members.present());
    const auto rounds = static_cast<Duration::rep>(std::ceil(std::log10(members + 1)));
    return context_.config.gossip_interval * context_.config.query_timeout_mult * rounds;
}

Result<OwnQueries::Asked> OwnQueries::ask(TimePoint now, std::string_view name, BytesView payload,
                                          const QueryOptions& options) {
    if (open_.size() >= CoreLimits::open_queries)
        return Error{Errc::limit_exceeded, "too many queries are open: the limit is " +
                                               std::to_string(CoreLimits::open_queries) +
                                               "; wait until some of them end"};
    if (options.is_direct && options.nodes.empty())
        return Error{Errc::invalid_argument, "a direct query must name its nodes"};
    const auto wire_id = static_cast<std::uint32_t>(context_.rng.next() >> 33);
    const Duration timeout = timeout_of(options);
    Bytes message = encode(wire_id, timeout, name, payload, options);
    if (message.size() > context_.config.query_bytes_max)
        return Error{Errc::message_too_large,  // Go's text, which RPC clients look for
                     "query exceeds limit of " + std::to_string(context_.config.query_bytes_max) + " bytes"};
    // Refuse a query that is too large for gossip. Go accepts it, but can never send it.
    if (!options.is_direct && message.size() > context_.config.gossip_bytes_max)
        return Error{Errc::message_too_large,
                     "a query of " + std::to_string(message.size()) +
                         " bytes does not fit into a gossip packet, which holds " +
                         std::to_string(context_.config.gossip_bytes_max) +
                         "; raise udp_buffer_size (--udp-buffer-size) on all members"};
    return Asked{open(wire_id, now + timeout, options.enough), std::move(message)};
}

Bytes OwnQueries::encode(std::uint32_t wire_id, Duration timeout, std::string_view name, BytesView payload,
                         const QueryOptions& options) const {
    std::vector<Bytes> filters;
    if (!options.nodes.empty()) filters.push_back(encode_node_filter(options.nodes));
    for (const auto& [tag, expression] : options.tags)
        filters.push_back(encode_tag_filter({.tag = tag, .expression = expression}));
    const SocketAddress& us = context_.self().member.address;
    QueryMessage message{.time = context_.query_clock.now(),
                         .id = wire_id,
                         .address = us.ip.wire_bytes(),
                         .port = us.port,
                         .source = context_.config.name,
                         .filters = {},
                         .flags = (options.wants_acks ? QueryMessage::wants_ack : 0) |
                                  (options.is_direct ? QueryMessage::is_not_gossiped : 0),
                         .relay_factor = options.relay_factor,
                         .timeout = timeout.count(),
                         .name = name,
                         .payload = payload.empty() ? NilableBytes() : NilableBytes(payload)};
    for (const Bytes& filter : filters) message.filters.items.emplace_back(filter);
    return encode_message(MessageType::query, message);
}

StartedQuery OwnQueries::open(std::uint32_t wire_id, TimePoint deadline, std::size_t enough) {
    const LamportTime time = context_.query_clock.tick();
    const auto id = static_cast<QueryId>(++last_id_);
    open_[time] = {.id = id,
                   .wire_id = wire_id,
                   .deadline = deadline,
                   .enough = enough,
                   .acks = {},
                   .answers = {},
                   .vote = {}};
    context_.schedule.emplace(deadline, EndQuery{time});
    return {id, deadline};
}

// Each member counts once. Its answer may come several times, through other members.
void OwnQueries::on_response(TimePoint now, const QueryResponse& response, const SocketAddress& from) {
    const auto found = open_.find(response.time);
    if (found == open_.end() || found->second.wire_id != response.id || found->second.deadline <= now) return;
    const MemberRecord* const member = context_.members.find(response.from);
    if (member == nullptr) return;
    Open& query = found->second;
    const bool is_ack = (response.flags & QueryResponse::is_ack) != 0;
    // The query about who owns our name asks for no acks and no relays, so an answer must come from
    // the member's own address.
    if (query.vote && (is_ack || from != member->member.address)) return;
    auto& known = is_ack ? query.acks : query.answers;
    if (known.contains(response.from))
        return context_.count(is_ack ? "serf.query_duplicate_acks" : "serf.query_duplicate_responses");
    constexpr std::size_t overhead = 128;
    const std::size_t bytes = overhead + response.from.size() + response.payload.bytes.size();
    if (reply_bytes_ + bytes > CoreLimits::reply_bytes)
        return context_.drop(Limit::reply_bytes, response.from);
    known.emplace(response.from);
    query.reply_bytes += bytes;
    reply_bytes_ += bytes;
    context_.count(is_ack ? "serf.query_acks" : "serf.query_responses");
    if (query.vote) return count(response, *query.vote);
    context_.outputs.push_back(
        DeliverReply{query.id,
                     {.kind = is_ack ? QueryReply::Kind::ack : QueryReply::Kind::answer,
                      .from = std::string(response.from),
                      .payload = to_bytes(response.payload.bytes)}});
    if (query.enough > 0 && query.answers.size() >= query.enough) end(response.time);
}

void OwnQueries::cancel(QueryId id) {
    const auto found =
        std::find_if(open_.begin(), open_.end(), [id](const auto& query) { return query.second.id == id; });
    if (found != open_.end()) end(found->first);
}

void OwnQueries::end(LamportTime time) {
    // Reserve room before removing the query, so that a failed allocation cannot lose the output
    // that reports the query's end.
    reserve_room(context_.outputs);
    const auto query = open_.extract(time);
    if (query.empty()) return;
    const Open& ended = query.mapped();
    MEMBERLIST_ASSERT(ended.reply_bytes <= reply_bytes_ && reply_bytes_ <= CoreLimits::reply_bytes);
    reply_bytes_ -= ended.reply_bytes;
    if (!ended.vote) {
        context_.outputs.push_back(DeliverReply{ended.id, {}});
    } else if (is_lost(*ended.vote)) {
        context_.outputs.push_back(AskClaimant{ended.vote->claimant});
    }
}

// --- the vote about our name ---------------------------------------------------------------------

std::optional<OwnQueries::Asked> OwnQueries::ask_for_our_name(TimePoint now, const Member& claimant) {
    const bool is_asking = std::any_of(open_.begin(), open_.end(),
                                       [](const auto& query) { return query.second.vote.has_value(); });
    if (is_asking) return std::nullopt;
    auto asked = ask(now, query_conflict, as_bytes(context_.config.name), {});
    if (!asked) return std::nullopt;
    std::prev(open_.end())->second.vote = Vote{.claimant = claimant, .answers = {}};
    return std::move(*asked);
}

// Counts a member's answer in the vote on who owns our name. A member that knows nobody of our name
// has no say, because anybody can make it forget us. In Go, such a member votes against us.
void OwnQueries::count(const QueryResponse& response, Vote& vote) const {
    const auto answer = read_name_answer(response.payload.bytes, context_.self().member.address);
    if (answer && answer->is_known) vote.answers.emplace(response.from, answer->is_here);
}

// Whether we have lost the vote on who owns our name. Only members that have answered our pings
// have a say, because anybody can invent other members. If no such member has voted, we keep our
// name. In Go, a single forged message stops a node that is alone.
bool OwnQueries::is_lost(const Vote& vote) const {
    std::size_t answers = 0;
    std::size_t for_us = 0;
    for (const auto& [name, knows_us] : vote.answers) {
        const MemberRecord* const member = context_.members.find(name);
        if (member == nullptr || !member->member.has_answered) continue;
        ++answers;
        if (knows_us) ++for_us;
    }
    return answers > 0 && for_us < answers / 2 + 1;
}

std::optional<NameAnswer> read_name_answer(BytesView answer, const SocketAddress& address) {
    if (answer.empty() || static_cast<MessageType>(answer.front()) != MessageType::conflict_response)
        return std::nullopt;
    const auto known = decode_body<ConflictResponse>(answer.subspan(1));
    if (!known) return std::nullopt;
    const bool is_here =
        IpAddress::from_bytes(known->address.bytes) == address.ip && known->port == address.port;
    return NameAnswer{!known->name.empty(), is_here,
                      is_here && known->status == static_cast<std::int64_t>(MemberStatus::alive)};
}

}  // namespace memberlist::serf
