#include "messaging/answer_memory.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::messaging {

namespace {

std::size_t remembered_bytes(const AnswerMemory::Entry& entry) {
    constexpr std::size_t bookkeeping = 160;
    return bookkeeping + entry.sender.size() + entry.answer.size();
}

}  // namespace

void AnswerMemory::add(RequestId id, Entry entry) {
    if (order_.empty()) period_end_ = entry.time + period;
    const std::size_t bytes = remembered_bytes(entry);
    order_.push_back(id);
    entries_.emplace(id, std::move(entry));
    bytes_ += bytes;
    while (bytes_ > bytes_max_) forget_oldest();
}

Bytes AnswerMemory::take_answer(RequestId id) {
    Bytes& answer = entries_.at(id).answer;
    bytes_ -= answer.size();
    return std::exchange(answer, {});
}

void AnswerMemory::visit_since(TimePoint time, FunctionRef<void(RequestId, const Entry&)> visit) const {
    for (std::size_t i = order_.size(); i-- > 0;) {
        const auto found = entries_.find(order_[i]);
        if (found == entries_.end() || found->second.time < time) return;
        visit(found->first, found->second);
    }
}

void AnswerMemory::forget_oldest() {
    const auto oldest = entries_.extract(order_.front());
    order_.pop_front();
    if (of_earlier_period_ > 0) --of_earlier_period_;
    if (oldest.empty()) return;  // add() ran out of memory for this entry
    bytes_ -= remembered_bytes(oldest.mapped());
    forgotten_until_ = std::max(forgotten_until_, oldest.mapped().time);
}

// Forgets the requests of the earlier of the two periods that we remember. However long the process
// was paused, only one period ends, because copies of recent requests may still wait in its socket.
void AnswerMemory::on_deadline(TimePoint now, FunctionRef<bool(MessageId)> is_any_queued_up_to) {
    MEMBERLIST_ASSERT(entries_.size() <= order_.size() && of_earlier_period_ <= order_.size());
    MEMBERLIST_ASSERT(bytes_ <= bytes_max_ && entries_.empty() == (bytes_ == 0));
    if (now < next_deadline()) return;
    // Entries stay while their answers may still be queued. Otherwise, on a slow link, we would
    // refuse a late repeat and so end a call whose answer is still to come.
    const auto newest =
        of_earlier_period_ > 0 ? entries_.find(order_[of_earlier_period_ - 1]) : entries_.end();
    if (newest != entries_.end() && is_any_queued_up_to(newest->second.message_id)) {
        period_end_ = now + period;
        return;
    }
    constexpr std::size_t forgotten_per_call = 4'096;
    for (std::size_t i = 0; i < forgotten_per_call && of_earlier_period_ > 0; ++i) forget_oldest();
    if (of_earlier_period_ > 0) return;
    of_earlier_period_ = order_.size();
    period_end_ = now + period;
    if (order_.empty()) entries_.rehash(0);
}

}  // namespace memberlist::messaging
