// AnswerMemory: remembers requests that have ended but whose callers may repeat them, so that none
// is handled twice. An entry keeps the answer too, if the answer may have been lost. Bounded in
// time and bytes. Not thread-safe.
//
// An entry belongs to the current period, then to the earlier one, and is then forgotten. Each
// entry is always in `order_` and counted in `bytes_`. After a failed allocation, `order_` may also
// hold an id without an entry.
#pragma once

#include <deque>
#include <unordered_map>

#include "base/function_ref.hpp"
#include "base/keyed_hash.hpp"
#include "messaging/message_queue.hpp"

namespace memberlist::messaging {

class AnswerMemory {
public:
    // A request is remembered for one to two such periods, and while its answer waits to be sent.
    static constexpr Duration period = std::chrono::seconds(15);

    struct Entry {
        TimePoint time;
        std::string sender;
        // Empty, unless the answer may have travelled in a packet, which can be lost.
        Bytes answer;
        Traffic traffic = Traffic::application;
        MessageId message_id = 0;  // the id of the answer in the outbox, if the answer was queued
    };

    explicit AnswerMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}
    // Requests first sent before `now` count as forgotten, because an earlier process of this node
    // may have handled them.
    void start(TimePoint now) { forgotten_until_ = now - Duration(1); }

    void add(RequestId id, Entry entry);
    bool contains(RequestId id) const { return entries_.contains(id); }
    // Moves the answer out of the request's entry. The entry must exist, and is not removed.
    Bytes take_answer(RequestId id);
    bool may_have_forgotten(TimePoint first_sent) const { return first_sent <= forgotten_until_; }
    void visit_since(TimePoint time, FunctionRef<void(RequestId, const Entry&)> visit) const;

    void on_deadline(TimePoint now, FunctionRef<bool(MessageId)> is_any_queued_up_to);
    TimePoint next_deadline() const { return order_.empty() ? TimePoint::max() : period_end_; }

private:
    // A sender chooses its call numbers, but cannot aim for collisions, because `id.sender` is a
    // hash with our secret key.
    struct Hash {
        std::size_t operator()(const RequestId& id) const {
            return static_cast<std::size_t>(siphash::hash<1, 3>({id.sender, id.call}, {}));
        }
    };

    void forget_oldest();

    const std::size_t bytes_max_;
    std::unordered_map<RequestId, Entry, Hash> entries_;
    std::deque<RequestId> order_;  // oldest first
    std::size_t bytes_ = 0;
    std::size_t of_earlier_period_ = 0;
    TimePoint period_end_{};
    // Every request that arrived after this time is still remembered.
    TimePoint forgotten_until_{};
};

}  // namespace memberlist::messaging
