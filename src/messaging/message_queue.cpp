#include "messaging/message_queue.hpp"

#include "base/assert.hpp"

namespace memberlist::messaging {

void MessageQueue::add(MessageId message_id, Outgoing message) {
    MEMBERLIST_ASSERT(!messages_.contains(message_id));
    if (message.deadline != TimePoint::max()) deadlines_.emplace(message.deadline, message_id);
    messages_.emplace_hint(messages_.end(), message_id, std::move(message));
}

void MessageQueue::end(MessageId message_id, Outcome outcome) {
    const auto found = messages_.find(message_id);
    if (found == messages_.end()) return;
    Outgoing& message = found->second;
    MEMBERLIST_ASSERT(message.deadline == TimePoint::max() ||
                      deadlines_.contains({message.deadline, message_id}));
    outcome.operation = message.operation;
    outcome.message_id = message_id;
    outcome.kind = message.kind;
    outcome.stage = message.stage;
    outcome.is_post = message.is_post();
    if (outcome.error.code) outcome.member = message.to.name;
    // A message that waits for its handler at the member is not lost when we stop following it.
    const bool has_arrived = message.stage == Stage::held && outcome.error.code == Errc::shutting_down;
    if ((outcome.error.code && !message.is_duplicate && !has_arrived) || message.operation != OpId{})
        outcomes_.push_back(std::move(outcome));
    deadlines_.erase({message.deadline, message_id});
    buffers_.give_back(message.message);
    messages_.erase(found);
}

std::size_t MessageQueue::fail_if(const Error& why, FunctionRef<bool(const Outgoing&)> is_chosen,
                                  MessageId last) {
    const std::size_t before = outcomes_.size();
    for (auto next = messages_.begin(); next != messages_.end() && next->first <= last;) {
        const auto entry = next++;
        if (is_chosen(entry->second)) end(entry->first, {.error = why});
    }
    return outcomes_.size() - before;
}

void MessageQueue::expire(TimePoint now) {
    while (next_deadline() <= now) {
        const auto due = *deadlines_.begin();
        end(due.second, {.error = Errc::timed_out});
        deadlines_.erase(due);  // add() may have run out of memory before it stored the message
    }
}

void MessageQueue::extend_assumed(TimePoint now, TimePoint later) {
    for (auto next = deadlines_.begin(); next != deadlines_.end() && next->first <= now;) {
        const auto due = next++;
        const auto found = messages_.find(due->second);
        if (found == messages_.end() || !found->second.is_deadline_assumed) continue;
        auto entry = deadlines_.extract(due);
        entry.value().first = found->second.deadline = later;
        deadlines_.insert(std::move(entry));
    }
}

Outgoing MessageQueue::take(MessageId message_id) {
    auto entry = messages_.extract(message_id);
    MEMBERLIST_ASSERT(!entry.empty() && entry.mapped().stage == Stage::unsent);
    deadlines_.erase({entry.mapped().deadline, message_id});
    return std::move(entry.mapped());
}

void MessageQueue::move_to(MessageQueue& other, MessageId message_id) {
    auto entry = messages_.extract(message_id);
    MEMBERLIST_ASSERT(!entry.empty() && entry.mapped().stage == Stage::unsent);
    other.deadlines_.insert(deadlines_.extract({entry.mapped().deadline, message_id}));
    other.messages_.insert(std::move(entry));
}

}  // namespace memberlist::messaging
