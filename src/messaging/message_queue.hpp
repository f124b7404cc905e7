// Outgoing: a message to one node. MessageQueue: such messages in the order of their ids. When a
// message leaves the queue, an Outcome reports whether it was sent. Not thread-safe.
//
// Stage lists the states of a queued message. These always hold:
// - No id is queued twice.
// - A message with a deadline is in `deadlines_`. After a failed allocation, that index may also
//   hold an entry without a message.
// - Only an unsent message moves to another queue, or it could arrive twice.
#pragma once

#include <deque>
#include <limits>
#include <map>
#include <set>

#include "base/function_ref.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/topic.hpp"
#include "messaging/frames.hpp"
#include "messaging/host.hpp"
#include "messaging/path.hpp"
#include "messaging/quota.hpp"

namespace memberlist::messaging {

// Numbers our messages from 1, in the order in which they were queued.
using MessageId = std::uint64_t;
inline constexpr MessageId every_message = std::numeric_limits<MessageId>::max();

enum class Stage : std::uint8_t {
    unsent,
    sent,         ///< The message was in a batch, and may have arrived.
    held,         ///< The message has arrived, and waits for its handler.
    handed_over,  ///< The message's bytes have been moved to a one-shot stream.
};

struct Outgoing {
    Node to;
    Bytes message;
    SendMode mode = SendMode::packet;
    Kind kind = Kind::message;
    Traffic traffic = Traffic::application;
    // The next three fields are inputs of choose_path(); see MessageFacts.
    bool is_last_copy = false;
    Fit fit = Fit::with_preface;
    Overrun overrun = Overrun::none;
    Quota::Share share{};
    TimePoint deadline = TimePoint::max();
    OpId operation{};        // the operation that waits for the outcome, if any
    TimePoint first_sent{};  // for a repeat: when the original request was sent
    Stage stage = Stage::unsent;
    // Whether this is an answer that was also sent in a packet, so that its failure is not
    // reported.
    bool is_duplicate = false;
    // Whether this is an answer whose caller sent no timeout, so that `deadline` is our guess.
    bool is_deadline_assumed = false;
    // Whether this is a request that another member has refused before.
    bool is_redirected = false;
    // Whether this is a request that began while no other request to its member was open.
    bool is_lone_request = false;

    MessageFacts facts() const {
        return {.kind = kind,
                .mode = mode,
                .traffic = traffic,
                .fit = fit,
                .is_last_copy = is_last_copy,
                .overrun = overrun,
                .is_awaited = kind == Kind::message && operation != OpId{}};
    }
    // Whether this is a message of post() that has not been seen to arrive. No call would report
    // its loss.
    bool is_open_post() const { return is_post() && stage != Stage::held; }
    bool is_post() const {
        return kind == Kind::message && traffic == Traffic::application && operation == OpId{};
    }
    // Whether the library may choose between a packet and a stream for this message.
    bool may_take_either_path() const { return mode == SendMode::automatic && fit != Fit::too_large; }
    bool may_be_packet() const {
        return mode != SendMode::stream && fit != Fit::too_large && stage == Stage::unsent;
    }
    // Whether a packet with this message should name its addressee in a preface. An answer needs no
    // preface, because every node but the caller ignores the answer's call number.
    bool takes_preface() const {
        return (kind == Kind::message || kind == Kind::request) && traffic == Traffic::application;
    }
    // The timeout to tell the receiver. Only requests have one: the deadline of another message
    // bounds only its wait in our queue.
    std::optional<Duration> time_left(TimePoint now) const {
        if ((kind != Kind::request && kind != Kind::repeat) || deadline == TimePoint::max())
            return std::nullopt;
        return deadline - now;
    }
    // For an answer: when the caller stops waiting for it, if the caller has told us.
    std::optional<TimePoint> wanted_until() const {
        if (kind != Kind::answer || is_deadline_assumed || deadline == TimePoint::max()) return std::nullopt;
        return deadline;
    }
};

struct Outcome {
    OpId operation{};
    MessageId message_id = 0;
    std::string member{};       // the addressee's name; set only with an error
    Error error{Errc::ok};      // a code of zero means success
    std::uint64_t boot_id = 0;  // the member's boot id, if the member has confirmed the message
    StatusCode status = StatusCode::accepted;
    Kind kind = Kind::message;
    Stage stage = Stage::unsent;
    bool is_post = false;
};

class MessageQueue {
public:
    using Messages = std::map<MessageId, Outgoing>;

    // Messages that end add their Outcome to `outcomes`, except for successes that no operation
    // waits for. `outcomes` must outlive this object.
    explicit MessageQueue(std::deque<Outcome>& outcomes, SpareBuffers buffers = {})
        : outcomes_(outcomes), buffers_(std::move(buffers)) {}

    void add(MessageId message_id, Outgoing message);
    // Removes the message and reports its outcome. Ignores a message id that is not queued.
    void end(MessageId message_id, Outcome outcome);
    // Fails the chosen messages among those up to the id `last`. Returns their number, not counting
    // those with `is_duplicate`.
    std::size_t fail_if(const Error& why, FunctionRef<bool(const Outgoing&)> is_chosen,
                        MessageId last = every_message);
    std::size_t fail_all(const Error& why) {
        return fail_if(why, [](const Outgoing&) { return true; });
    }
    void expire(TimePoint now);
    // Postpones to `later` each deadline that has passed and has Outgoing::is_deadline_assumed.
    void extend_assumed(TimePoint now, TimePoint later);
    // Removes a message without an outcome. The message must be in this queue, and unsent.
    Outgoing take(MessageId message_id);
    // Moves a message to `other`. The message must be in this queue, and unsent.
    void move_to(MessageQueue& other, MessageId message_id);

    // The caller may change messages, but neither their deadlines nor the set of ids.
    Messages& messages() { return messages_; }
    const Messages& messages() const { return messages_; }
    bool empty() const { return messages_.empty(); }
    bool has_any_up_to(MessageId message_id) const {
        return !empty() && messages_.begin()->first <= message_id;
    }
    TimePoint next_deadline() const {
        return deadlines_.empty() ? TimePoint::max() : deadlines_.begin()->first;
    }

private:
    std::deque<Outcome>& outcomes_;
    SpareBuffers buffers_;  // gets the memory of messages that have ended
    Messages messages_;
    std::set<std::pair<TimePoint, MessageId>> deadlines_;
};

}  // namespace memberlist::messaging
