// The events that a node reports, through Config::on_event and EventStream (event_stream.hpp). An
// Event is a std::variant, so a visitor that does not handle a newly added kind fails to compile.
//
// Events are reported in the order in which they happened. The one exception is a UserMessage that
// has to wait for slow callbacks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "memberlist/export.hpp"
#include "memberlist/node.hpp"
#include "memberlist/operation.hpp"

namespace memberlist {

/// A node became a member, for the first time or again after it was dead or had left. The first
/// event of every node is about itself.
struct NodeJoined {
    Node node{};  ///< The node's current state.
};

/// A node left or failed. Also reported about this node itself, after Memberlist::leave().
struct NodeLeft {
    Node node{};            ///< Its last known data; the state is dead or left.
    bool graceful = false;  ///< True if it announced that it was leaving, false if it failed.
};

/// A node's metadata changed.
struct NodeUpdated {
    Node node{};            ///< The node, with its new metadata.
    Bytes previous_meta{};  ///< The metadata before the change.
};

/// A node is suspected of having failed, and may still refute the suspicion. Go has no such event.
struct NodeSuspected {
    Node node{};  ///< The suspected node, which is still a member.
    /// The name of the first node that accused it, possibly ours. Empty if a push/pull (a full
    /// state exchange) listed it as a suspect, because a push/pull does not name the accuser.
    std::string accuser{};
};

/// The suspicion of a node has expired, and Config::unreachable_first is set. The node may still
/// refute the suspicion. The application may declare the node dead with Memberlist::confirm_dead();
/// NodeLeft is then reported. Go has no such event.
struct NodeUnreachable {
    Node node{};  ///< The node; its state is suspect, and `is_unreachable` is true.
};

/// A suspected or unreachable node has refuted the suspicion and is alive. Go has no such event.
struct NodeRefuted {
    Node node{};  ///< The node, with its raised incarnation.
};

/// Two nodes use the same name. The claimant is ignored. While the conflict lasts, it is reported
/// at most once every 30 seconds for each member; Stats::name_conflicts counts every claim.
struct NameConflict {
    Node existing{};  ///< The member that has the name.
    Node claimant{};  ///< The node that uses the same name at another address.
    /// False in the first event about a conflict, true in the events of the following hour, and
    /// then false again in the next one. To log each conflict at most once an hour, skip the events
    /// in which this is true.
    bool is_repeated = false;
    /// Number of claims since the last event in which `is_repeated` was false, including the claim
    /// that caused this event.
    std::uint64_t claims = 1;
};

/// A user message arrived. Its source address does not prove who sent it. Unless Config::topics is
/// false, a message that begins with the bytes 89 4d 4c 54 is not reported here, because those
/// bytes mark messages on topics (topic.hpp).
///
/// As in Go, the handler of this event may take its time. Messages are then put in a queue, and the
/// node answers pings between them. Queuing begins once callbacks have held up the node for a
/// twentieth of Config::probe_timeout, or once the handler has had most of the node's time for a
/// whole probe timeout. Queued messages keep their order, but other events and results may overtake
/// them.
///
/// Before a NodeLeft, the node reports queued messages for up to a fifth of Config::probe_timeout.
/// All leaves within one probe timeout share that time. Only if the backlog takes longer does the
/// rest of it follow the NodeLeft.
///
/// The log warns when over 1,024 messages wait, and Memberlist::leave() waits until they are
/// handled. The queue holds 65,536 messages or 32 MiB from packets. Further packets, and the
/// messages that a shutdown finds in the queue, are dropped with a warning. Stats::drops counts
/// them as `limit_exceeded` and `shutting_down`. A full queue drops no message from a stream:
/// beyond Limits::held_bytes of them, the node waits for the handler. The messages of a Serf node
/// never wait.
struct UserMessage {
    Bytes payload{};       ///< The message as it was sent.
    SocketAddress from{};  ///< The source; for a stream, its port is not the advertised one.
};

/// The node has tried to join its seeds in the background (Config::seeds). Reported after every
/// successful attempt. Failed attempts are reported only while the node is alone: at most once a
/// second at first, later every half minute. The members found are reported as NodeJoined. Go has
/// no such event.
struct SeedsTried {
    JoinSummary summary;     ///< The result for each seed.
    Error error = Errc::ok;  ///< If no seed was joined: `join_failed`, with the reasons.
};

// Any event. Go: EventDelegate, ConflictDelegate and Delegate.NotifyMsg.
using Event = std::variant<NodeJoined, NodeLeft, NodeUpdated, NodeSuspected, NodeUnreachable, NodeRefuted,
                           NameConflict, UserMessage, SeedsTried>;

// Returns the approximate number of bytes of memory that `event` occupies, as counted for
// EventStreamLimits::bytes. Thread-safe.
MEMBERLIST_API std::size_t bytes_of(const Event& event);

#ifndef DOXYGEN
namespace detail {
MEMBERLIST_API std::string event_text(const Event& event);
}
#endif

// Returns one printable line for people, such as "web-1 (10.0.0.5:7946) joined". Its wording may
// change. A template, so that a program's own function of this name is preferred.
template <class = void>
std::string to_string(const Event& event) {
    return detail::event_text(event);
}

/// An event and its number. A node numbers its events from 1 without gaps, so a missing number
/// means a missed event. Members::sequence() is the number of the last event that a list of members
/// reflects. Go has no such number.
struct EventRecord {
    std::uint64_t sequence = 0;  ///< Starts at 1; 0 means no event.
    Event event{};               ///< What happened.

    /// Lets a function that takes `const Event&` be called with a record.
    operator const Event&() const { return event; }
};

}  // namespace memberlist
