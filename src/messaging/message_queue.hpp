// Outgoing: a message to one node. MessageQueue: such messages in the order of their tickets. Each
// one that leaves the queue leaves an Outcome. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "base/function_ref.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/topic.hpp"
#include "messaging/frames.hpp"
#include "messaging/quota.hpp"

namespace memberlist::messaging {

// Numbers our messages from 1, in the order in which they were queued.
using Ticket = std::uint64_t;

enum class Route : std::uint8_t {
    packet,
    packet_unless_busy,  ///< On the connection during a burst, or while packets get lost.
    connection_first,    ///< In a packet if there is no connection to be had.
    stream,              ///< On the connection, or else on a stream of its own.
    repeat,              ///< Only on the connection, whose peer recognizes repeated requests.
};

struct Outgoing {
    Node to;
    Bytes message;
    Route route = Route::packet;
    Quota::Share share{};
    TimePoint deadline = TimePoint::max();
    OpId operation{};        // that waits for the outcome, if any
    TimePoint first_sent{};  // of the request that this message repeats
    bool may_have_arrived = false;
    bool is_spare = false;  // an answer that has also gone out in a packet; its failure is no loss

    bool may_be_packet() const { return route < Route::stream && !may_have_arrived; }
};

struct Outcome {
    OpId operation{};
    Ticket ticket = 0;
    std::string member{};   // only with an error
    Error error{Errc::ok};  // a code of zero means success
    std::uint64_t run = 0;  // of the member, if it has confirmed the message
    Verdict verdict = Verdict::accepted;
};

class MessageQueue {
public:
    using Messages = std::map<Ticket, Outgoing>;

    // `outcomes` outlives this object. A success that no operation waits for is not added to it.
    explicit MessageQueue(std::deque<Outcome>& outcomes) : outcomes_(outcomes) {}

    void add(Ticket ticket, Outgoing message);
    // Ignores a ticket that is not queued.
    void end(Ticket ticket, Outcome outcome);
    // Returns how many it has ended, without spare ones.
    std::size_t fail_if(const Error& why, FunctionRef<bool(const Outgoing&)> is_chosen);
    std::size_t fail_all(const Error& why) {
        return fail_if(why, [](const Outgoing&) { return true; });
    }
    void expire(TimePoint now);
    // Only messages that may be packets are asked about.
    void move_packets_to(MessageQueue& other, FunctionRef<bool(Outgoing&)> is_chosen);

    // The caller may change messages, but neither their deadlines nor the set of tickets.
    Messages& messages() { return messages_; }
    bool empty() const { return messages_.empty(); }
    bool has_any_up_to(Ticket ticket) const { return !empty() && messages_.begin()->first <= ticket; }
    TimePoint next_deadline() const {
        return deadlines_.empty() ? TimePoint::max() : deadlines_.begin()->first;
    }

private:
    std::deque<Outcome>& outcomes_;
    Messages messages_;
    std::set<std::pair<TimePoint, Ticket>> deadlines_;
};

}  // namespace memberlist::messaging
