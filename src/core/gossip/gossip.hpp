// Gossip: puts queued broadcasts into packets, into gossip packets of their own every interval and
// behind other messages.
//
// Go sends every transmission of a message to a random member, so that some members get none. We
// aim one at our Successor. As each node does the same, the message passes all members.
//
// SWIM section 4.1 (piggybacking); Go: state.go gossip, net.go getBroadcasts. Not thread-safe.
#pragma once

#include <array>
#include <span>
#include <vector>

#include "base/rate_limit.hpp"
#include "core/state/node_context.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

class Gossip {
public:
    explicit Gossip(NodeContext& context) : context_(context) {}

    // Sends queued broadcasts to a few random members.
    void on_tick(TimePoint now, Effects& out);
    // Nothing is queued. If the application sends the same bytes again, they are a new message.
    void on_idle() { ++salt_; }
    bool may_have_some() const {
        Delegate* const delegate = context_.questions.delegate;
        return context_.broadcasts.size() > 0 || (delegate != nullptr && delegate->needs_gossip_rounds());
    }

    // Call it regularly. Warns of the delegate's messages that did not fit, at most once a minute.
    void warn_of_drops(TimePoint now);

    // Sends `message` to as many random members as a relayed one is gossiped to, each time in a
    // packet of its own. Grafana's fork gossips large messages in such packets.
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

    // A packet has arrived, or a deadline has passed: the next answers carry gossip.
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
    // The messages of a packet that may go to the successor.
    enum class Aim : std::uint8_t { all, user_messages, none };

    // For a packet that is not addressed to a known record. True only if a member that understands
    // a CRC has the receiver's IP as its name (Go: rawSendMsgPacket).
    bool understands_crc(const SocketAddress& to) const;
    bool may_receive(TimePoint now, const Member& member) const;
    void withhold_members_from(const Member& receiver);
    bool aim_taken(TimePoint now, Aim aim, std::span<MemberId> receivers, Effects& out);
    bool mark_as_aimed(MemberId successor, BytesView message);
    void send_to(MemberId id, std::span<const BytesView> messages, Effects& out) const;
    std::uint32_t transmit_limit() const {
        return retransmit_limit(context_.config.retransmit_mult, context_.members.size());
    }
    void fill_behind(std::initializer_list<std::size_t> message_bytes, Effects& out);
    // Adds queued messages to the last packet opened. The application's usually come after ours.
    void fill(PacketRoom room, Effects& out);
    PacketRoom empty_packet_room() const;
    void fill_from_delegate(PacketRoom& room, Effects& out);

    NodeContext& context_;
    std::uint32_t packets_ = 0;     // packets in which the application could send
    std::size_t answers_ = 0;       // since begin_answers()
    std::uint32_t piggybacks_ = 0;  // packets that have carried gossip since the last tick
    // Digests of the messages that our successor has got. A digest replaces the one in its place,
    // and a new salt voids all.
    std::array<std::uint16_t, 1'024> aimed_{};
    std::uint64_t salt_ = 0;
    Effects taken_;                       // reused
    std::vector<BytesView> messages_;     // reused
    std::vector<BytesView> fresh_;        // reused
    std::vector<MemberId> receivers_;     // reused
    std::uint64_t unreported_drops_ = 0;  // of the delegate's messages
    RateLimit drop_warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist::core
