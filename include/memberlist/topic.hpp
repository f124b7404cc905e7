// Messages on topics: Memberlist::post(), send() and broadcast() send them, and on_message()
// receives them. request() asks a member, and on_request() answers.
//
// They are user messages whose payload is an envelope with the application's data in it.
// docs/internals/topics.md specifies the envelope for other implementations. To a Go node without
// our package (interop/go), it is a user message like any other.
//
// A payload counts as an envelope if it begins with the four bytes 89 4d 4c 54 (hexadecimal).
// Unless Config::topics is false, such a payload never becomes a UserMessage event, even if the
// application sent it as a raw user message. An application that sends arbitrary bytes as raw user
// messages should therefore put a byte of its own in front.
//
// Every broadcast has a number, by which receivers recognize duplicates and tell newer broadcasts
// from older ones. A node's first number is the wall-clock time of its create(), in microseconds
// since 1970 (Clock::time_of_day()); each broadcast adds one. So the numbers are higher after a
// restart than before, unless the clock was set back. To cover that case, the node asks the first
// members that it meets for the highest number they have received from it. Its first broadcasts
// wait for the answers, until at most half a second after it last asked. A member whose clock is
// more than a day behind the sender's drops the broadcast (`future_broadcast`).
//
// A receiver that has not heard of the sender yet keeps its message for up to two seconds, until
// gossip has announced it. Then the message is dropped and counted as `unknown_sender`. Messages
// without a handler are counted as `unhandled_topic`; broadcasts among them are still passed on.
// The messages of a member that has left are accepted for another 30 seconds.
//
// Tables use the topics that begin with `$table/`. A handler that is registered for all topics does
// not receive the messages of tables.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "memberlist/callback.hpp"
#include "memberlist/node.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

/// A payload as a parameter: borrows bytes or text.
struct BytesOrText {
    BytesOrText() = default;  ///< Empty.
    /// From Bytes, a BytesView and the like.
    template <class Given>
    requires std::convertible_to<const Given&, BytesView> BytesOrText(const Given& given) : bytes(given) {}
    /// From `{data, size}`. It is a template, so that `{0, 5}` is not taken for a null pointer.
    template <std::contiguous_iterator Iterator>
    BytesOrText(Iterator data, std::size_t size) : bytes(data, size) {}
    /// From `{begin, end}`.
    template <std::contiguous_iterator Iterator>
    BytesOrText(Iterator begin, Iterator end) : bytes(begin, end) {}
    /// From a string, without its terminating zero.
    template <class Given>
    requires std::convertible_to<const Given&, std::string_view> BytesOrText(const Given& given)
        : bytes(as_bytes(given)) {}

    BytesView bytes;  ///< The payload.
};

/// How to send a message to one node.
enum class SendMode : std::uint8_t {
    /// In one datagram, which may get lost. `message_too_large` if it exceeds 65,507 bytes
    /// including all headers.
    packet,
    /// Over a stream, up to 20 MiB. A C++ member gets all such messages on one connection, once and
    /// in order, and confirms them. Go nodes get a stream per message.
    stream,
    /// As a packet if the message fits into Config::udp_buffer_size, so that the network need not
    /// fragment it; otherwise over a stream. A small message also goes over the member's connection
    /// in these cases:
    /// - if Memberlist::send() waits for a confirmation;
    /// - during a burst of messages;
    /// - while earlier messages wait for that connection;
    /// - while many requests are open, and one of them is to the same member;
    /// - while requests that were sent in packets go unanswered.
    automatic,
};

/// The evidence that a message came from the sender that it names. Without encryption, it proves
/// nothing: anyone who can send packets to this node can claim any name and forge the source
/// address of packets. With encryption, the sender has the key, but its name is not proven.
enum class SenderEvidence : std::uint8_t {
    /// The message came from the IP address of the member that it names. Ports are not compared,
    /// since the source ports of streams vary.
    address,
    /// The message came from another address: the member has several, or another node uses its
    /// name.
    name,
    /// The message is a broadcast that came from another IP address, as when a member has passed it
    /// on.
    relayed,
};

/// A received message. A value: copy and keep it as you like.
struct TopicMessage {
    Node sender{};                                   ///< The sender as known on arrival.
    std::string topic{};                             ///< The topic as sent.
    Bytes payload{};                                 ///< The application's data.
    SenderEvidence evidence = SenderEvidence::name;  ///< Evidence for `sender`.
    bool is_broadcast = false;                       ///< True: to all members; false: to us.
};

/// Handles the messages of a topic. Takes `const TopicMessage&`, or `Memberlist&` and `const
/// TopicMessage&` (callback.hpp). Called on the node's thread, like Config::on_event. May call the
/// Memberlist. Messages wait for their handlers in a queue, so a message may be
/// handled after the event of its sender's leave.
using MessageHandler = NodeCallback<TopicMessage>;

/// A received request. To answer later, keep a copy; it does not keep the node running. If
/// the last copy is destroyed without an answer, the caller gets `no_response`.
struct TopicRequest : TopicMessage {
    /// Sends the reply, as Memberlist::post() sends a message, and with its errors. Never blocks,
    /// and may be called from any thread. After one success, further replies through any copy fail
    /// with `invalid_argument`. After `message_too_large`, the caller gets `remote_error`, unless
    /// another answer follows within 100 ms.
    Result<void> reply(BytesOrText answer) const {
        return replier ? replier(answer.bytes) : Errc::invalid_argument;
    }
    /// Answers with an error instead: the caller gets `remote_error`, with the first 512 bytes of
    /// `text` as its detail. Errors: `invalid_argument` after an answer, and `shutting_down`.
    Result<void> fail(std::string_view text) const { return failer ? failer(text) : Errc::invalid_argument; }
    /// Returns how much longer the caller waits. At zero, an answer succeeds but is not sent.
    /// Returns nullopt if the caller has not sent its timeout. A C++ caller sends it once it has
    /// connected to us, and the Go package sends it with requests that fit a packet.
    std::optional<Duration> time_left() const { return timer ? timer() : std::nullopt; }

    /// The function that reply() calls. A test of a handler may set it.
    std::function<Result<void>(BytesView)> replier{};
    /// The function that fail() calls.
    std::function<Result<void>(std::string_view)> failer{};
    /// The function that time_left() calls.
    std::function<std::optional<Duration>()> timer{};
};

/// Handles the requests of a topic, under the rules for a MessageHandler. If it throws,
/// the node logs the exception, and the caller gets `remote_error`.
using RequestHandler = NodeCallback<TopicRequest>;

/// Called when a member has restarted so quickly that no NodeLeft reported it. The rules for a
/// MessageHandler apply. Restarts are noticed only for C++ members to which this node has sent a
/// message or request since the handler was registered, other than with SendMode::packet. The node
/// notices a restart when it next connects to the member, which it also does when the member's
/// incarnation rises (Config::first_incarnation).
using RestartHandler = NodeCallback<Node>;

}  // namespace memberlist
