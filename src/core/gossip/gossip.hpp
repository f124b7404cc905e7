// Gossip: puts queued broadcasts into packets. It sends gossip packets of their own every interval,
// and fills the spare room behind other messages, such as pings and acks.
//
// Go sends every transmission of a message to a random member, so that some members get none. We
// aim one transmission at our successor in a ring of all members (state/successor.hpp). As each
// node does the same, the message passes all members.
//
// SWIM section 4.1 (piggybacking); Go: state.go gossip, net.go getBroadcasts. Not thread-safe.
#pragma once

#include <span>
#include <vector>

#include "base/rate_limit.hpp"
#include "core/gossip/aimed_messages.hpp"
#include "core/state/node_context.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

class Gossip {
public:
    explicit Gossip(NodeContext& context) : context_(context) {}

    // Sends queued broadcasts to a few random members.
    void on_tick(TimePoint now, Effects& out);
    // Call it when nothing is queued. Forgets which messages our successor in the ring has got, so
    // that the same bytes count as a new message if the application sends them again.
    void on_idle() { aimed_.clear(); }
    // Call it with each user message from a packet, so that gossip recognizes those that we repeat.
    void on_user_message(BytesView payload) {
        if (context_.policy.user_messages_follow_ring && payload.size() < context_.budget.packet_bytes())
            heard_.add(context_.self, payload);
    }
    bool may_have_some() const {
        Delegate* const delegate = context_.questions.delegate;
        return context_.broadcasts.size() > 0 || (delegate != nullptr && delegate->needs_gossip_rounds());
    }

    // Call it regularly. Warns of the delegate's messages that fit no datagram, at most once a
    // minute.
    void warn_of_drops(TimePoint now);

    // Sends `message` to as many random members as a relayed message is gossiped to, each time in a
    // packet of its own. Grafana's fork of memberlist gossips large messages in such packets.
    void pass_on_alone(const wire::UserData& message, Effects& out);
    // Sends as many of the encoded `messages` as fit a packet to a random member other than `from`.
    void hand_on(std::span<const Bytes> messages, const SocketAddress& from, Effects& out);

    // Sends `message` to `to`, without gossip.
    template <class Message>
    void send_alone(const SocketAddress& to, const Message& message, Effects& out) {
        out.begin_packet(to, understands_crc(to));
        out.add_message(message);
    }
    // Sends `message` to `to`, and fills the rest of the packet with gossip.
    template <class Message>
    void send(const SocketAddress& to, const Message& message, Effects& out) {
        send_alone(to, message, out);
        fill_behind({out.last_message_bytes()}, out);
    }
    template <class First, class Second>
    void send(const SocketAddress& to, const First& first, const Second& second, Effects& out) {
        send_alone(to, first, out);
        const std::size_t first_bytes = out.last_message_bytes();
        out.add_message(second);
        fill_behind({first_bytes, out.last_message_bytes()}, out);
    }

    // Call it when a packet has arrived or a deadline has passed. Resets the count of answer(), so
    // that the next two answers carry gossip again.
    void begin_answers() { answers_ = 0; }
    // The same as send(), for an answer. One packet can ask for many answers, and name any address
    // for them, so only the first two of them carry gossip.
    template <class Message>
    void answer(const SocketAddress& to, const Message& message, Effects& out) {
        constexpr std::size_t filled_max = 2;
        send_alone(to, message, out);
        if (answers_++ < filled_max) fill_behind({out.last_message_bytes()}, out);
    }

private:
    // What our successor in the ring gets of those messages of a packet that are new to it.
    enum class Aim : std::uint8_t {
        redirect_all,        ///< It gets them instead of the packet's random receiver.
        copy_user_messages,  ///< It gets the user messages, and so does the random receiver.
        none,
    };

    // Whether a packet to `to` may have a CRC, when we have only the address and no member record.
    // True only if a member that understands a CRC has the receiver's IP as its name (Go:
    // rawSendMsgPacket).
    bool understands_crc(const SocketAddress& to) const;
    bool may_receive(TimePoint now, const Member& member) const;
    void withhold_members_from(const Member& receiver);
    bool aim_taken(TimePoint now, Aim aim, std::span<MemberId> receivers, Effects& out);
    void send_to(MemberId id, std::span<const BytesView> messages, Effects& out) const;
    std::uint32_t transmit_limit() const {
        return retransmit_limit(context_.config.retransmit_mult, context_.members.size());
    }
    void fill_behind(std::initializer_list<std::size_t> message_bytes, Effects& out);
    // Adds queued messages to the last packet opened. What the application returns beyond `room`
    // goes in further packets to the same receiver.
    void fill(PacketRoom room, Effects& out);
    PacketRoom empty_packet_room() const;
    void make_room(std::size_t message_bytes, PacketRoom& room, Effects& out) const;
    std::vector<Bytes> ask_delegate(const PacketRoom& room);

    NodeContext& context_;
    // Counts the packets in which the application could send, so that it can have the first
    // claim to the room in every fourth.
    std::uint32_t packets_ = 0;
    std::size_t answers_ = 0;       // answers sent since begin_answers()
    std::uint32_t piggybacks_ = 0;  // packets that have carried gossip since the last tick
    AimedMessages aimed_;
    AimedMessages heard_;              // the payloads of the user messages that we have received
    Effects taken_;                    // scratch: the messages taken for one gossip packet
    std::vector<BytesView> messages_;  // scratch: views of the messages to send
    std::vector<BytesView> fresh_;     // scratch: the messages new to our successor
    std::vector<MemberId> receivers_;  // scratch: the members picked as receivers
    // Messages of the delegate that were dropped since the last warning.
    std::uint64_t unreported_drops_ = 0;
    RateLimit drop_warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist::core
