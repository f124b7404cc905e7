// Responder: the requests that we have received. Each reaches its handler at most once.
//
// A request that came in a packet is remembered after its answer, and so is an answer that may have
// been lost. That memory is bounded in time and bytes. A repeat of a request that is older than the
// memory, or than this run, is refused instead of handled. Not thread-safe.
#pragma once

#include <deque>
#include <unordered_map>

#include "messaging/inbox.hpp"
#include "messaging/outbox.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

class Responder {
public:
    // Requests in packets that are told that they are refused. Anybody can ask in a member's name.
    static constexpr std::size_t refusals_per_second = 1'024;
    // An answered request is remembered for one to two such periods.
    static constexpr Duration memory_period = std::chrono::seconds(15);

    // Both outlive this object.
    Responder(Context& context, Outbox& outbox) : context_(context), outbox_(outbox) {}
    void start(TimePoint now) { forgotten_until_ = now - Duration(1); }

    Verdict on_request(TimePoint now, CallPart part, TopicMessage request, const Arrival& arrival);
    // Both ignore a request that is not open.
    void answer(TimePoint now, RequestId id, Outgoing reply);
    void fail(TimePoint now, RequestId id, Verdict verdict, std::string_view text = {});
    void fail_all(TimePoint now);

    // Between these two, new requests are refused, and answers take the connection.
    void begin_drain(TimePoint now);
    void end_drain() { is_draining_ = false; }
    std::size_t open_count() const { return open_.size(); }

    void on_deadline(TimePoint now);
    TimePoint next_deadline() const { return order_.empty() ? TimePoint::max() : period_end_; }

private:
    struct Open {
        Node sender;
        std::string topic;
        bool is_on_connection = false;
        bool may_come_again = false;
    };
    struct Answered {
        TimePoint time;
        std::string sender;
        Bytes answer;  // empty if it cannot have been lost
    };
    // A sender chooses its numbers, but does not know the key.
    struct Hash {
        std::size_t operator()(const RequestId& id) const {
            return static_cast<std::size_t>(siphash::hash<1, 3>({id.sender, id.call}, {}));
        }
    };

    bool is_known(TimePoint now, RequestId id, const Node& sender, const Arrival& arrival);
    Bytes failure(const Open& request, RequestId id, Verdict verdict, std::string_view text) const;
    void remember(TimePoint now, RequestId id, Answered answered);
    void forget_oldest();

    Context& context_;
    Outbox& outbox_;
    std::map<RequestId, Open> open_;
    std::unordered_map<RequestId, Answered, Hash> answered_;
    std::deque<RequestId> order_;  // of `answered_`, oldest first
    std::size_t bytes_ = 0;
    std::size_t of_earlier_period_ = 0;
    TimePoint period_end_{};
    TimePoint forgotten_until_{};  // every request that arrived later is known
    RateLimit refusals_{refusals_per_second};
    bool is_draining_ = false;
};

}  // namespace memberlist::messaging
