// Responder: tracks the requests that we have received, and sends their answers. Each request
// reaches its handler at most once.
//
// A request is open from its arrival until it is answered, refused or past its caller's deadline.
// While open, it is first queued and then with its handler. Afterwards it is remembered if a second
// copy may come, as after a packet. A repeat of a request that is older than that memory, or than
// this process, is refused, because it may have been handled. Not thread-safe.
//
// These always hold:
// - No request is both open and remembered.
// - An open request is given a timer exactly if its caller has told us a deadline.
// - Each timer, and each request that counts as unanswered, belongs to an open request.
#pragma once

#include "messaging/answer_memory.hpp"
#include "messaging/deliveries.hpp"
#include "messaging/outbox.hpp"

namespace memberlist::messaging {

class Responder {
public:
    // Limits the packets that say that we are leaving or have no handler. Anybody can ask in a
    // member's name, and could otherwise make us flood that member.
    static constexpr std::size_t refusals_per_second = 1'024;

    // `context`, `outbox` and `deliveries` must outlive this object.
    Responder(Context& context, Outbox& outbox, Deliveries& deliveries)
        : context_(context), outbox_(outbox), deliveries_(deliveries) {}
    void start(TimePoint now) { memory_.start(now); }

    // Queues the request for its handler, or refuses it.
    StatusCode on_request(TimePoint now, Delivery request, const Arrival& arrival);
    // Passes a request from the queue to its handler, unless the request has ended or has too
    // little time left.
    void deliver(TimePoint now, Delivery request);
    // answer() and fail() ignore a request that is not open, since it may have expired meanwhile.
    void answer(TimePoint now, RequestId id, Outgoing reply);
    void fail(TimePoint now, RequestId id, StatusCode status, std::string_view text = {});
    void fail_all(TimePoint now);
    // Refuses the member's queued requests.
    void on_gone(TimePoint now, const std::string& member);

    // From begin_drain() to end_drain(), the node prepares to leave. New requests are refused, and
    // answers take the connection, because we will not be here to repeat a lost packet.
    void begin_drain(TimePoint now);
    void end_drain() { is_draining_ = false; }
    std::size_t open_count() const { return open_.size(); }
    // Whether a caller that is still a member waits for an answer.
    bool owes_answers() const;
    // Whether another member's application has ever sent us a request.
    bool has_callers() const { return has_callers_; }

    void on_deadline(TimePoint now);
    TimePoint next_deadline() const {
        return std::min(memory_.next_deadline(), expiries_.next().value_or(TimePoint::max()));
    }

private:
    struct Open {
        Node sender;
        std::string topic;
        Traffic traffic = Traffic::application;
        bool is_on_connection = false;
        bool may_come_again = false;
        bool is_queued = true;
        std::optional<TimePoint> deadline{};
        TimerId expiry{};
    };
    using Opens = std::map<RequestId, Open>;

    RequestId id_of(const Delivery& request) const {
        return {context_.hash(request.message.sender.name), request.part.call};
    }
    bool is_known(TimePoint now, RequestId id, const Node& sender, const Arrival& arrival);
    StatusCode judge(const Delivery& request, const Arrival& arrival) const;
    void note_deadline(TimePoint now, Opens::iterator open, const Arrival& arrival);
    void count_refusal(Traffic traffic, StatusCode status);
    Bytes failure(std::string_view topic, RequestId id, StatusCode status, std::string_view text) const;
    void close(TimePoint now, Opens::iterator open, BytesView answer);
    void assert_invariants() const;
    void expire(TimePoint now);

    Context& context_;
    Outbox& outbox_;
    Deliveries& deliveries_;
    Opens open_;
    std::size_t of_application_ = 0;  // open requests with Traffic::application
    DeadlineIndex<RequestId> expiries_;
    // The remembered requests get an eighth of NodeLimits::held_bytes, as its documentation states.
    AnswerMemory memory_{context_.limits.held_bytes / 8};
    RateLimit refusals_{refusals_per_second};
    bool is_draining_ = false;
    bool has_callers_ = false;
};

}  // namespace memberlist::messaging
