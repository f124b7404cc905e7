// choose_path(): the one place that decides whether a message travels to a member in a packet or on
// a stream. Callers describe the message and the link as they are, and never adjust that
// description to get a certain path.
#pragma once

#include "memberlist/topic.hpp"
#include "messaging/host.hpp"

namespace memberlist::messaging {

enum class Kind : std::uint8_t {
    datagram,  ///< A raw user message, or a notice. It goes to an address, not to a member.
    message,
    request,
    repeat,  ///< A second copy of a request whose packet was not answered.
    answer,
};

// Whether a packet has room for a message, and also for the Preface that names its addressee.
enum class Fit : std::uint8_t { with_preface, without_preface, too_large };

// Whose socket the message could overflow as a packet; see socket_budget.hpp.
enum class Overrun : std::uint8_t { none, our_socket, their_socket };

struct MessageFacts {
    Kind kind = Kind::message;
    SendMode mode = SendMode::automatic;  ///< The mode that the message's author has asked for.
    Traffic traffic = Traffic::application;
    Fit fit = Fit::with_preface;
    bool is_last_copy = false;  ///< An answer for which its caller cannot ask again.
    Overrun overrun = Overrun::none;
    bool is_queued = false;   ///< The message already waits for the connection.
    bool is_awaited = false;  ///< A call of send() waits for the member's confirmation.
};

// How a member can be reached at the moment.
enum class Reach : std::uint8_t {
    self,
    connected,
    dialable,          ///< There is no connection yet, and no recent dial has failed.
    stalled,           ///< The connection is slow, has just failed, or carries a large message.
    packets_only,      ///< Recent attempts to connect have failed or hang.
    one_shot_streams,  ///< The member keeps no connections, as in Go.
};

struct LinkFacts {
    Reach reach = Reach::connected;
    bool reads_prefaces = false;
    bool can_have_stream = true;       ///< A connection to the member is open, or a stream is free.
    bool is_congested = false;         ///< A burst or a lost request was seen lately.
    bool has_queued_messages = false;  ///< Other messages wait for the connection.
    bool lacks_connections = false;    ///< The member has shown that it keeps none, as in Go.
};

enum class Path : std::uint8_t {
    local,
    packet,
    stream,  ///< The connection, or a stream of its own with Reach::one_shot_streams.
    both,    ///< A packet and the connection.
    none,
};

Path choose_path(const MessageFacts& message, const LinkFacts& link);

}  // namespace memberlist::messaging
