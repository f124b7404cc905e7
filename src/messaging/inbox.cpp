#include "messaging/inbox.hpp"

#include <utility>

namespace memberlist::messaging {

void Inbox::on_frame(TimePoint now, StreamId id, const SocketAddress& from, Bytes frame) {
    const auto [entry, is_new] = connections_.try_emplace(id, Connection{from});
    if (is_new) return answers_.push_back(id);
    Connection& connection = entry->second;
    connection.received = now;
    connection.frame = std::move(frame);
    connection.batch = decode_batch(connection.frame);
    if (connection.batch && connection.batch->tokens.returned == connection.token)
        return (connection.batch->records.empty() ? answers_ : turns_).push_back(id);
    connections_.erase(entry);
    answers_.push_back(id);
    context_.drop({Errc::malformed_message, "a connection has brought a malformed batch"}, from);
}

bool Inbox::deliver_next(TimePoint now, Reader read) {
    if (turns_.empty()) return false;
    const StreamId id = turns_.front();
    turns_.pop_front();
    const auto found = connections_.find(id);
    if (found == connections_.end() || !found->second.batch) return true;
    Connection& connection = found->second;
    const auto verdict = deliver(connection, *connection.batch, read);
    if (verdict) connection.verdicts.push_back(static_cast<std::uint8_t>(*verdict));
    const bool goes_on = verdict && connection.verdicts.size() < connection.batch->records.size() &&
                         now - connection.received < confirm_within;
    (goes_on ? turns_ : answers_).push_back(id);
    return true;
}

std::optional<Verdict> Inbox::deliver(Connection& connection, const Batch& batch, Reader read) {
    const Record& record = batch.records[connection.verdicts.size()];
    std::uint64_t& last = last_number(batch.channel);
    if (record.number <= last) return Verdict::accepted;
    Arrival arrival{.is_on_connection = true};
    // The two clocks may differ in speed.
    if (record.age)
        arrival.first_sent = connection.answered - *record.age - std::chrono::abs(*record.age) / 1'024;
    UserMessage message{to_bytes(record.envelope), connection.from};
    const auto verdict = read(message, arrival);
    if (verdict == Verdict::accepted) last = record.number;
    if (verdict) context_.counters.count<&Stats::user_messages_received>();
    return verdict;
}

std::uint64_t& Inbox::last_number(std::uint64_t channel) {
    if (const auto known = numbers_.find(channel); known != numbers_.end()) return known->second;
    const auto older = older_numbers_.extract(channel);
    if (numbers_.size() == channels_min) older_numbers_ = std::exchange(numbers_, {});
    return numbers_[channel] = older.empty() ? 0 : older.mapped();
}

void Inbox::flush(TimePoint now, Wire& wire) {
    while (!answers_.empty()) {
        const StreamId id = answers_.front();
        answers_.pop_front();
        const auto found = connections_.find(id);
        if (found == connections_.end()) {
            wire.close(id);
            continue;
        }
        Connection& connection = found->second;
        const std::uint64_t token = context_.next_token();
        const Bytes frame =
            connection.batch
                ? encode_frame(Confirmation{{connection.batch->tokens.fresh, token}, connection.verdicts})
                : encode_frame(Greeting{.token = token, .run = run_, .name = context_.name});
        connection = {.from = connection.from, .token = token, .answered = now};
        wire.send_frame(id, frame, false);
    }
}

}  // namespace memberlist::messaging
