#include "messaging/enclosed_answers.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

std::optional<EnclosedAnswers::Invitation> EnclosedAnswers::invitation_of(const Batch& batch,
                                                                          const IpAddress& from) const {
    std::size_t bytes_max = invited_bytes(batch.tokens.fresh);
    if (bytes_max == 0 || batch.records.size() != 1) return std::nullopt;
    const Record& record = batch.records.front();
    const auto request = decode_topic_envelope(record.envelope);
    if (record.envelope.size() != record.total_bytes() || !request || !request->part.is_request())
        return std::nullopt;
    // Confirmations are not compressed.
    if (context_.compression == CompressionMethod::lz4) bytes_max = std::min(bytes_max, small_answer_bytes);
    return Invitation{std::string(request->sender), request->part.call, bytes_max, batch.channel, from};
}

bool EnclosedAnswers::take(StreamId connection, const Invitation& invitation) {
    MEMBERLIST_ASSERT(!kept_.contains(connection));
    MessageQueue* const queue = outbox_.queue_with_one_message(invitation.caller);
    if (queue == nullptr || is_draining_ || context_.host.has_left()) return false;
    auto& [message_id, answer] = *queue->messages().begin();
    if (answer.kind != Kind::answer || answer.stage != Stage::unsent || answer.is_duplicate ||
        answer.message.size() > invitation.bytes_max)
        return false;
    // Without a key, anybody can ask in a member's name, and must not get the answer.
    if (!context_.is_authenticated() && answer.to.address.ip != invitation.from) return false;
    const auto envelope = decode_topic_envelope(answer.message);
    if (!envelope || envelope->part.call != invitation.call) return false;
    Quota::Share share = quota_.take({}, answer.message.size());
    if (!share) return false;
    Kept& kept = kept_[connection];
    kept = {invitation.channel, queue->take(message_id)};
    kept.answer.share = std::move(share);
    context_.counters.count<&Stats::user_messages_sent>();
    return true;
}

BytesView EnclosedAnswers::answer_for(StreamId connection) const {
    const auto found = kept_.find(connection);
    return found == kept_.end() ? BytesView() : found->second.answer.message;
}

// The caller has given up its earlier connection, whose end may never reach us. What has cut that
// connection has probably cut ours to the caller, too.
void EnclosedAnswers::on_first_batch(TimePoint now, std::uint64_t channel) {
    for (auto next = kept_.begin(); next != kept_.end();) {
        const auto kept = next++;
        if (kept->second.channel != channel) continue;
        outbox_.hang_up_if_idle(now, kept->second.answer.to.name);
        send_again(now, kept);
    }
}

void EnclosedAnswers::on_next_batch(StreamId connection) {
    if (auto arrived = kept_.extract(connection)) context_.buffers.give_back(arrived.mapped().answer.message);
}

void EnclosedAnswers::on_closed(TimePoint now, StreamId connection) {
    if (const auto found = kept_.find(connection); found != kept_.end()) send_again(now, found);
}

void EnclosedAnswers::begin_drain(TimePoint now) {
    is_draining_ = true;
    while (!kept_.empty()) send_again(now, kept_.begin());
}

// The first copy has most likely arrived, so a failure of the second is not reported. A member at
// another address is another process.
void EnclosedAnswers::send_again(TimePoint now, ByConnection::iterator kept) {
    Outgoing answer = std::move(kept_.extract(kept).mapped().answer);
    const auto caller = context_.host.find_member(answer.to.name);
    if (answer.deadline <= now || !caller || caller->to_node().address != answer.to.address) return;
    answer.is_duplicate = true;
    outbox_.add(now, std::move(answer));
}

}  // namespace memberlist::messaging
