// PacedPackets: keeps a burst of small messages from overflowing the socket of a member that has no
// connection with us, such as a Go member. Not thread-safe.
//
// The messages go out in windows. A full window is followed by a ping, and the member answers that
// only after it has read the window from its socket. Further messages wait here for the ack. A
// sender that is too slow to fill a window causes no ping. Go sends at once, and loses the excess.
#pragma once

#include <vector>

#include "messaging/peer_commons.hpp"

namespace memberlist::messaging {

class PacedPackets {
public:
    // In the units of socket_budget::charge_for(). A stock socket holds six windows.
    static constexpr std::size_t window_bytes = 64 << 10;
    // The packets of a window take a few flushes, and the ping must not overtake them.
    static constexpr Duration ping_delay = std::chrono::milliseconds(2);

    // `commons` outlives this object.
    explicit PacedPackets(PeerCommons& commons) : commons_(commons) {}

    // Call release() after adding messages to this queue.
    MessageQueue& queue() { return queue_; }
    const MessageQueue& queue() const { return queue_; }
    // Moves the messages that fit the window to PeerCommons::packets.
    void release(TimePoint now);
    // Pings `member` if that is due, and releases what may go.
    void advance(TimePoint now, const Node& member, Wire& wire);
    void on_ping_over(TimePoint now, OpId id, bool is_acked);
    TimePoint next_deadline() const;

private:
    struct Window {
        TimePoint began{};
        std::size_t bytes = 0;
        TimePoint ping_due{};
        bool is_pinged = false;
    };
    struct Ping {
        OpId id;
        TimePoint sent;
    };

    bool awaits_ping() const { return !queue_.empty() && !window_.is_pinged; }
    bool may_begin_window(TimePoint now) const;

    PeerCommons& commons_;
    MessageQueue queue_{commons_.outcomes, commons_.context.buffers};
    Window window_;
    std::vector<Ping> pings_;  // the open ones, oldest first
    std::size_t acks_ = 0;
    Duration shortest_round_trip_ = Duration::max();
};

}  // namespace memberlist::messaging
