// Inbox: the connections that other nodes have opened to us, and their batches.
//
// Messages are handed on one at a time, and the connections take turns. A batch is confirmed when
// its handlers have run. Until then its sender sends no other, so a slow receiver holds one batch
// per connection. Not thread-safe.
#pragma once

#include <deque>
#include <map>

#include "base/function_ref.hpp"
#include "messaging/context.hpp"
#include "messaging/frames.hpp"

namespace memberlist::messaging {

// How a message has reached us.
struct Arrival {
    bool is_on_connection = false;
    // For a repeated request: a time on our clock before which it was not first sent.
    std::optional<TimePoint> first_sent{};
};

class Inbox {
public:
    // A batch that takes longer is confirmed in part, so that its sender does not give up.
    static constexpr Duration confirm_within = std::chrono::milliseconds(500);
    // At least this many senders' channels are remembered.
    static constexpr std::size_t channels_min = 16'384;

    // Returns nullopt if the sender is to try again later.
    using Reader = FunctionRef<std::optional<Verdict>(UserMessage& message, const Arrival& arrival)>;

    explicit Inbox(Context& context) : context_(context), run_(context.next_token()) {}

    void on_frame(TimePoint now, StreamId id, const SocketAddress& from, Bytes frame);
    void on_closed(StreamId id) { connections_.erase(id); }
    // Hands at most one message to `read`. Returns false if none was waiting.
    bool deliver_next(TimePoint now, Reader read);
    void flush(TimePoint now, Wire& wire);
    bool has_work() const { return !turns_.empty() || !answers_.empty(); }

private:
    struct Connection {
        SocketAddress from;
        std::uint64_t token = 0;  // of our last frame; 0 before the greeting
        TimePoint answered{};
        TimePoint received{};
        Bytes frame{};
        std::optional<Batch> batch{};  // refers to `frame`
        Bytes verdicts{};
    };

    std::optional<Verdict> deliver(Connection& connection, const Batch& batch, Reader read);
    std::uint64_t& last_number(std::uint64_t channel);

    Context& context_;
    const std::uint64_t run_;
    std::map<StreamId, Connection> connections_;
    std::deque<StreamId> turns_;
    std::deque<StreamId> answers_;
    // The last accepted record of each channel. The older map is dropped when the newer is full.
    std::map<std::uint64_t, std::uint64_t> numbers_;
    std::map<std::uint64_t, std::uint64_t> older_numbers_;
};

}  // namespace memberlist::messaging
