#include "messaging/responder.hpp"

#include <algorithm>

namespace memberlist::messaging {

namespace {

// The memory that a remembered request takes besides its answer.
constexpr std::size_t remembered_bytes = 160;
// The part of NodeLimits::held_bytes that all of them may take.
constexpr std::size_t remembered_part = 8;

// Other callers take every failure for a missing handler. They wait for our leave or their timeout.
bool may_tell(Verdict verdict, RequestId id) {
    return understands_verdicts(id.call) || verdict == Verdict::no_handler || verdict == Verdict::failed;
}

}  // namespace

Verdict Responder::on_request(TimePoint now, CallPart part, TopicMessage request, const Arrival& arrival) {
    const RequestId id{context_.hash(request.sender.name), part.call};
    if (is_known(now, id, request.sender, arrival)) return Verdict::accepted;
    if (arrival.first_sent && *arrival.first_sent <= forgotten_until_) return Verdict::forgotten;
    const auto open =
        open_
            .emplace(id, Open{.sender = request.sender,
                              .topic = request.topic,
                              .is_on_connection = arrival.is_on_connection,
                              .may_come_again = !arrival.is_on_connection || arrival.first_sent})
            .first;
    const bool is_leaving = is_draining_ || context_.host.has_left();
    const SendMode mode = part.role == CallPart::stream_request ? SendMode::stream : SendMode::automatic;
    if (!is_leaving && context_.host.handle_request(std::move(request), id, mode)) return Verdict::accepted;

    const Verdict verdict = is_leaving ? Verdict::leaving : Verdict::no_handler;
    const auto refused = open_.extract(open);
    // Always in a packet, so that a stranger cannot make us dial.
    if (!arrival.is_on_connection && may_tell(verdict, id) && refusals_.take(now))
        outbox_.add_notice(now, refused.mapped().sender, failure(refused.mapped(), id, verdict, {}));
    return verdict;
}

// After a repeat, the answer takes the connection, because packets may not get through.
bool Responder::is_known(TimePoint now, RequestId id, const Node& sender, const Arrival& arrival) {
    if (const auto open = open_.find(id); open != open_.end()) {
        open->second.is_on_connection |= arrival.is_on_connection;
        return true;
    }
    const auto answered = answered_.find(id);
    if (answered == answered_.end()) return false;
    Bytes& answer = answered->second.answer;
    if (arrival.is_on_connection && !answer.empty()) {
        bytes_ -= answer.size();
        outbox_.add_notice(now, sender, std::exchange(answer, {}), Route::connection_first);
    }
    return true;
}

void Responder::answer(TimePoint now, RequestId id, Outgoing reply) {
    const auto found = open_.find(id);
    if (found == open_.end()) return;
    const Open& request = found->second;
    if (reply.route == Route::packet_unless_busy && (request.is_on_connection || is_draining_))
        reply.route = Route::connection_first;
    if (request.may_come_again)
        remember(now, id, {now, request.sender.name, reply.may_be_packet() ? reply.message : Bytes()});
    open_.erase(found);
    // We do not know the caller's timeout. This is the longest that one stream may take.
    reply.deadline = now + 3 * context_.tcp_timeout;
    if (reply.share && !reply.message.empty()) outbox_.add(now, std::move(reply));
}

void Responder::fail(TimePoint now, RequestId id, Verdict verdict, std::string_view text) {
    const auto found = open_.find(id);
    if (found == open_.end()) return;
    const Open& request = found->second;
    // The outbox would take an outdated address for a move.
    const auto member = context_.host.find_member(request.sender.name);
    Outgoing notice{member ? member->to_node() : request.sender, failure(request, id, verdict, text),
                    Route::packet_unless_busy};
    if (!may_tell(verdict, id)) notice.message.clear();
    notice.share = context_.packet_quota.take(notice.to.name, notice.message.size());
    answer(now, id, std::move(notice));
}

// Our last answers may have been lost, and we will not be here when their requests are repeated.
void Responder::begin_drain(TimePoint now) {
    is_draining_ = true;
    const Duration repeat_time = context_.probe_timeout;
    for (std::size_t i = order_.size(); i-- > 0;) {
        const auto found = answered_.find(order_[i]);
        if (found == answered_.end() || now - found->second.time > repeat_time) return;
        const auto caller = context_.host.find_member(found->second.sender);
        if (!caller || found->second.answer.empty() || !understands_verdicts(found->first.call)) continue;
        if (is_of_table(decode_topic_envelope(found->second.answer).value().topic)) continue;
        outbox_.add(now, {.to = caller->to_node(),
                          .message = found->second.answer,
                          .route = Route::connection_first,
                          .deadline = now + repeat_time,
                          .is_spare = true});
    }
}

void Responder::fail_all(TimePoint now) {
    while (!open_.empty()) fail(now, open_.begin()->first, Verdict::dropped);
}

Bytes Responder::failure(const Open& request, RequestId id, Verdict verdict, std::string_view text) const {
    Bytes payload;
    if (verdict != Verdict::no_handler) payload.push_back(static_cast<std::uint8_t>(verdict));
    append(payload, as_bytes(text));
    return encode_topic_envelope({.topic = request.topic,
                                  .sender = context_.name,
                                  .number = {},
                                  .key = {},
                                  .payload = payload,
                                  .part = {CallPart::failure, id.call}});
}

void Responder::remember(TimePoint now, RequestId id, Answered answered) {
    if (order_.empty()) period_end_ = now + memory_period;
    const std::size_t bytes = remembered_bytes + answered.sender.size() + answered.answer.size();
    order_.push_back(id);
    answered_.emplace(id, std::move(answered));
    bytes_ += bytes;
    while (bytes_ > context_.limits.held_bytes / remembered_part) forget_oldest();
}

void Responder::forget_oldest() {
    const auto oldest = answered_.extract(order_.front());
    order_.pop_front();
    if (of_earlier_period_ > 0) --of_earlier_period_;
    if (oldest.empty()) return;  // there was no memory for it
    bytes_ -= remembered_bytes + oldest.mapped().sender.size() + oldest.mapped().answer.size();
    forgotten_until_ = std::max(forgotten_until_, oldest.mapped().time);
}

// A pause of the process ends one period at most, because duplicates may wait in its socket.
void Responder::on_deadline(TimePoint now) {
    if (now < next_deadline()) return;
    constexpr std::size_t forgotten_per_call = 4'096;
    for (std::size_t i = 0; i < forgotten_per_call && of_earlier_period_ > 0; ++i) forget_oldest();
    if (of_earlier_period_ > 0) return;
    of_earlier_period_ = order_.size();
    period_end_ = now + memory_period;
    if (order_.empty()) answered_.rehash(0);
}

}  // namespace memberlist::messaging
