#include "messaging/receiver.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::messaging {

namespace {

// Returns the envelope's payload, in the memory of `owned` unless that is empty. Moving a large
// payload within its buffer takes a tenth of the time of copying it to a new buffer.
Bytes take_payload(const TopicEnvelope& envelope, Bytes& owned) {
    if (owned.empty()) return to_bytes(envelope.payload);
    owned.erase(owned.begin(), owned.end() - std::ssize(envelope.payload));
    return std::move(owned);
}

}  // namespace

bool Receiver::on_user_message(TimePoint now, UserMessage& message) {
    if (const auto preface = decode_preface(message.payload)) {
        announced_ = {message.from, preface->message_bytes, preface->addressee == context_.name,
                      preface->time_left};
        return false;
    }
    const auto announced = std::exchange(announced_, std::nullopt);
    if (!announced || announced->from != message.from || announced->bytes != message.payload.size()) {
        on_message(now, message);
    } else if (announced->is_for_us) {
        on_message(now, message, {.time_left = announced->time_left});
    } else {
        context_.drop({Errc::unknown_node, "it is for another node, which had our address"}, message.from);
    }
    return true;
}

std::optional<StatusCode> Receiver::receive(TimePoint now, BytesView bytes, UserMessage& message,
                                            const Arrival& arrival) {
    if (const auto number = decode_number_message(bytes)) {
        if (!broadcasts_.numbers().on_message(now, *number))
            context_.drop({Errc::limit_exceeded, std::string(number->sender)}, message.from);
        return StatusCode::accepted;
    }
    const auto envelope = decode_topic_envelope(bytes);
    if (!envelope) {
        context_.drop(envelope.error(), message.from);
        return StatusCode::accepted;
    }
    const bool is_broadcast = envelope->number.has_value();
    // Our own broadcast has come back by gossip.
    if (is_broadcast && envelope->sender == context_.name) return StatusCode::accepted;
    // A broadcast is copied out of its batch, because we pass it on.
    if (is_broadcast && message.payload.empty()) message.payload = to_bytes(bytes);
    const auto member = context_.host.find_member(envelope->sender);
    const auto departed = member ? departed_.end() : find_departed(envelope->sender);
    // A request in the name of a member that has left comes from a restarted process, whose address
    // we do not know yet. So the request waits for the news that the member has joined again, like
    // a newcomer's request. Requests of tables need not wait, because tables ask again.
    const bool has_left = departed != departed_.end() && departed->event.graceful;
    const auto awaits_return = [&] {
        return envelope->part.is_request() &&
               context_.host.traffic_of(envelope->topic) == Traffic::application;
    };
    if (member || (has_left && !awaits_return())) {
        if (is_broadcast && !broadcasts_.accept(now, *envelope, message)) return StatusCode::accepted;
        return enqueue(now, member ? member->to_node() : departed->event.node, *envelope, message, arrival);
    }
    // The broadcast of a failed member does not wait for the member's return. We forget a member's
    // broadcast numbers when it returns, and would deliver a repeat of the broadcast a second time.
    const bool may_wait = !is_broadcast || departed == departed_.end();
    if (!arrival.record && !(may_wait && early_.hold(now, envelope->sender, message)))
        context_.drop({Errc::unknown_sender, std::string(envelope->sender)}, message.from);
    return std::nullopt;
}

StatusCode Receiver::enqueue(TimePoint now, Node sender, const TopicEnvelope& envelope, UserMessage& message,
                             const Arrival& arrival) {
    const bool is_at_home = sender.address.ip == message.from.ip;
    TopicMessage opened{.sender = std::move(sender),
                        .topic = std::string(envelope.topic),
                        .payload = {},
                        .evidence = is_at_home        ? SenderEvidence::address
                                    : envelope.number ? SenderEvidence::relayed
                                                      : SenderEvidence::name,
                        .is_broadcast = envelope.number.has_value()};
    opened.payload = take_payload(envelope, message.payload);
    const Traffic traffic = context_.host.traffic_of(opened.topic);
    Delivery delivery{std::move(opened), envelope.part, traffic, message.from, now, arrival.record};
    if (envelope.part.is_answer()) {
        if (!calls_.awaits(envelope.part)) return StatusCode::accepted;
    } else if (envelope.part.is_request()) {
        return responder_.on_request(now, std::move(delivery), arrival);
    }
    if (!deliveries_.has_room(delivery)) {
        // The queue is full. A message that came on a connection is not lost, because its sender
        // tries again.
        if (arrival.record) return StatusCode::full;
        context_.drop({Errc::limit_exceeded, delivery.message.topic}, message.from);
        context_.log.write(
            LogLevel::warn,
            "messages of {node} are dropped, because 65536 messages or limits.held_bytes wait for handlers",
            {{"node", delivery.message.sender.name}});
        return StatusCode::full;
    }
    const StatusCode status = delivery.is_held() ? StatusCode::held : StatusCode::accepted;
    deliveries_.add(std::move(delivery));
    return status;
}

bool Receiver::deliver(TimePoint now, std::optional<Delivery> next) {
    if (!next) return false;
    if (next->part.is_answer()) {
        calls_.on_answer(now, next->part, std::move(next->message));
    } else if (next->part.is_request()) {
        responder_.deliver(now, std::move(*next));
    } else {
        if (next->traffic == Traffic::application) deliveries_.note_handler(now);
        if (context_.host.handle_message(next->message)) return true;
        if (next->record) deliveries_.note_unhandled(*next->record);
        context_.drop_unhandled(next->message.topic, next->from);
    }
    return true;
}

void Receiver::on_joined(TimePoint now, const std::string& member) {
    if (const auto departed = find_departed(member); departed != departed_.end()) forget(departed);
    broadcasts_.numbers().on_joined(now, member);
    for (UserMessage& message : early_.take(member)) on_message(now, message);
}

void Receiver::on_gone(TimePoint now, const NodeLeft& event) {
    if (departed_.size() == departed_max) forget(departed_.begin());
    departed_.push_back({now, event});
}

void Receiver::expire(TimePoint now) {
    while (!departed_.empty() && now - departed_.front().since >= departed_time) forget(departed_.begin());
    for (EarlyMessages::Entry& entry : early_.expire(now))
        context_.drop({Errc::unknown_sender, std::move(entry.sender)}, entry.message.from);
}

bool Receiver::has_left(std::string_view member) const {
    return std::ranges::any_of(
        departed_, [&](const Departed& any) { return any.event.graceful && any.event.node.name == member; });
}

std::deque<Receiver::Departed>::iterator Receiver::find_departed(std::string_view member) {
    return std::ranges::find_if(departed_,
                                [&](const Departed& any) { return any.event.node.name == member; });
}

void Receiver::forget(const std::deque<Departed>::iterator& departed) {
    broadcasts_.forget(departed->event.node.name);
    departed_.erase(departed);
}

}  // namespace memberlist::messaging
