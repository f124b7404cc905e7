// Outgoing: a message to one node. MessageQueue: such messages in the order of their ids. When one
// ends, an Outcome reports how. Not thread-safe.
//
// Stage lists the states of a queued message. These always hold:
// - No id is queued twice.
// - A message with a deadline is in `deadlines_`. After a failed allocation, that index may also
//   hold an entry without a message.
// - Only an unsent message moves to another queue, or it could arrive twice.
#pragma once

#include <deque>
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

enum class Stage : std::uint8_t {
    unsent,
    sent,         ///< The message was in a batch, and may have arrived.
    held,         ///< The message has arrived, and waits for its handler.
    handed_over,  ///< A one-shot stream has taken its bytes.
};

struct Outgoing {
    Node to;
    Bytes message;
    SendMode mode = SendMode::packet;
    Kind kind = Kind::message;
    Traffic traffic = Traffic::application;
    // See MessageFacts.
    bool is_last_copy = false;
    Fit fit = Fit::with_preface;
    Overrun overrun = Overrun::none;
    Quota::Share share{};
    TimePoint deadline = TimePoint::max();
    OpId operation{};        // the operation that waits for the outcome, if any
    TimePoint first_sent{};  // of the request that this message repeats
    Stage stage = Stage::unsent;
    bool is_duplicate = false;         // an answer that also took a packet; its failure is no loss
    bool is_deadline_assumed = false;  // an answer to a caller that sent no timeout
    bool is_redirected = false;        // a request that another member has refused before

    MessageFacts facts() const { return {kind, mode, traffic, fit, is_last_copy, overrun}; }
    // Whether it is up to us to choose its path.
    bool may_take_either_path() const { return mode == SendMode::automatic && fit != Fit::too_large; }
    bool may_be_packet() const {
        return mode != SendMode::stream && fit != Fit::too_large && stage == Stage::unsent;
    }
    // Whether a packet with this message should name its addressee in a preface. An answer need
    // not, because any node but its caller ignores its call number.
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
    // When the caller stops waiting for this answer, if it has told us.
    std::optional<TimePoint> wanted_until() const {
        if (kind != Kind::answer || is_deadline_assumed || deadline == TimePoint::max()) return std::nullopt;
        return deadline;
    }
};

struct Outcome {
    OpId operation{};
    MessageId message_id = 0;
    std::string member{};       // only with an error
    Error error{Errc::ok};      // a code of zero means success
    std::uint64_t boot_id = 0;  // of the member, if it has confirmed the message
    StatusCode status = StatusCode::accepted;
    Kind kind = Kind::message;
    Stage stage = Stage::unsent;
};

class MessageQueue {
public:
    using Messages = std::map<MessageId, Outgoing>;

    // `outcomes` outlives this object. A success that no operation waits for is not added to it.
    explicit MessageQueue(std::deque<Outcome>& outcomes, SpareBuffers buffers = {})
        : outcomes_(outcomes), buffers_(std::move(buffers)) {}

    void add(MessageId message_id, Outgoing message);
    // Ignores a message id that is not queued.
    void end(MessageId message_id, Outcome outcome);
    // Fails the chosen messages. Returns their number, not counting those with `is_duplicate`.
    std::size_t fail_if(const Error& why, FunctionRef<bool(const Outgoing&)> is_chosen);
    std::size_t fail_all(const Error& why) {
        return fail_if(why, [](const Outgoing&) { return true; });
    }
    void expire(TimePoint now);
    // Moves the assumed deadlines that have passed to `later`.
    void extend_assumed(TimePoint now, TimePoint later);
    // The message id must be queued here.
    void move_to(MessageQueue& other, MessageId message_id);

    // The caller may change messages, but neither their deadlines nor the set of ids.
    Messages& messages() { return messages_; }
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
