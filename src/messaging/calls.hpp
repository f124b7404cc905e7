// Calls: tracks our requests to other members until each gets its reply or fails.
//
// A request that went out in a packet and is not answered soon is repeated on the connection. Once
// the member has confirmed a request, we only keep checking that it has not restarted. Each call
// ends with exactly one Host::finish(). Not thread-safe.
//
// An open call is queued (it has a `message_id`), sent but unconfirmed, or confirmed (it has a
// `boot_id`). A repeat makes a sent call queued again. These always hold:
// - A confirmed call is not queued, and keeps no copy of its request to repeat.
// - Each open call has its own operation and number, and counts once for its member.
// - A call has at most one timer, which ends with it.
#pragma once

#include <unordered_map>

#include "messaging/outbox.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

class Calls {
public:
    // `context` and `outbox` must outlive this object.
    Calls(Context& context, Outbox& outbox) : context_(context), outbox_(outbox) {}

    // Opens a call and queues its request. `request` must have an operation and a deadline, and
    // gets its call number here. After an error, no call has been opened.
    Result<void> start(TimePoint now, Outgoing request);
    // Ends a call with this error or reply. Returns false if the operation is not an open call.
    bool end(OpId operation, Error error, Bytes reply = {});
    void end_all(const Error& why);
    void end_background();

    void on_outcome(const Outcome& outcome);
    bool awaits(CallPart part) const { return by_number_.contains(part.call); }
    void on_answer(TimePoint now, CallPart part, TopicMessage answer);
    void on_gone(TimePoint now, const std::string& member, bool has_left);
    void on_restart(const std::string& member, std::uint64_t boot_id);
    void on_deadline(TimePoint now);
    TimePoint next_deadline() const { return timers_.next().value_or(TimePoint::max()); }
    bool empty() const { return open_.empty(); }

private:
    struct Call {
        Node member;
        std::string topic;
        Traffic traffic = Traffic::application;
        std::uint64_t number = 0;
        TimePoint started;
        TimePoint deadline;
        Bytes request{};           // a copy of the request, kept while it may have to be repeated
        MessageId message_id = 0;  // the request's id while it is in the outbox; otherwise 0
        // the member's boot id once it has confirmed the request; else 0
        std::uint64_t boot_id = 0;
        bool is_repeated = false;
        bool has_member_left = false;
        TimerId timer{};
        std::size_t request_bytes = 0;  // what this call adds to Load::request_bytes
        std::size_t reply_bytes = 0;    // what this call adds to `awaited_bytes_`
    };
    // The open calls to one member.
    struct Load {
        std::size_t calls = 0;
        std::size_t request_bytes = 0;
    };

    static Error error_for_caller(const Call& call, const Outcome& failure);
    Overrun charge_budgets(Call& call, Load& load);
    void release_reply_room(Call& call);
    std::vector<OpId> calls_to(const std::string& member) const;
    void schedule(OpId operation, Call& call, TimePoint time);
    void assert_invariants() const;
    void check(TimePoint now, OpId operation, Call& call);

    Context& context_;
    Outbox& outbox_;
    std::map<OpId, Call> open_;
    std::unordered_map<std::uint64_t, OpId> by_number_;
    std::map<std::string, Load> load_by_member_;
    // The bytes of our socket's receive buffer that are reserved for the replies to open calls.
    std::size_t awaited_bytes_ = 0;
    std::size_t of_application_ = 0;  // open calls with Traffic::application
    DeadlineIndex<OpId> timers_;
};

}  // namespace memberlist::messaging
