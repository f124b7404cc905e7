// Inbox: the connections that other nodes have opened to us.
//
// A batch goes to the Receiver as soon as it arrives, so its messages outlive the connection. It is
// confirmed when their handlers have run, and until then, its sender sends no other. Not
// thread-safe.
#pragma once

#include <map>
#include <set>

#include "messaging/receiver.hpp"

namespace memberlist::messaging {

class Inbox {
public:
    // A batch that takes longer is confirmed in part, so that its sender sees progress.
    static constexpr Duration confirm_within = std::chrono::milliseconds(500);
    // Held messages are not sent again, so it costs little to let new requests follow sooner.
    static constexpr Duration confirm_extended_within = std::chrono::milliseconds(50);
    // At least this many senders' channels are remembered.
    static constexpr std::size_t channels_min = 16'384;

    // All outlive this object.
    Inbox(Context& context, Receiver& receiver, const Deliveries& deliveries)
        : context_(context), receiver_(receiver), deliveries_(deliveries) {}

    void on_frame(TimePoint now, StreamId id, const SocketAddress& from, BytesView frame);
    void on_closed(StreamId id) { connections_.erase(id); }
    void flush(TimePoint now, Wire& wire);
    // A confirmation that is not due yet waits for deliveries, which are work, too.
    bool has_work() const { return !owed_.empty(); }

private:
    // A batch that we have read and not yet confirmed.
    struct Receipt {
        TimePoint received;
        std::uint64_t token = 0;
        std::uint64_t channel = 0;
        Dialect dialect = Dialect::basic;
        Bytes statuses{};
        std::vector<std::uint64_t> numbers{};  // of the records that have a status code
        std::size_t settled = 0;               // so many of the first status codes are not `held`
    };
    // The first pieces of a message.
    struct Assembly {
        std::uint64_t number = 0;
        std::size_t total_bytes = 0;
        Quota::Share share;
        Bytes bytes{};
    };
    struct Connection {
        SocketAddress from;
        std::uint64_t token = 0;  // of our last frame; 0 before the greeting
        TimePoint answered{};
        std::optional<Receipt> receipt{};
        std::optional<Assembly> assembly{};
    };

    bool are_pieces_valid(const Connection& connection, const Batch& batch) const;
    void read_batch(TimePoint now, Connection& connection, const Batch& batch);
    std::optional<StatusCode> read_record(TimePoint now, Connection& connection, RecordId id,
                                          const Record& record);
    std::uint64_t& last_number(std::uint64_t channel);
    std::optional<BytesView> due_statuses(TimePoint now, Receipt& receipt) const;

    Context& context_;
    Receiver& receiver_;
    const Deliveries& deliveries_;
    const Quota assemblies_{{.messages = channels_min, .bytes = context_.limits.held_bytes}};
    std::map<StreamId, Connection> connections_;
    std::set<StreamId> owed_;  // a greeting, a confirmation or the end
    // The last accepted record of each channel. The older map is dropped when the newer is full.
    std::map<std::uint64_t, std::uint64_t> numbers_;
    std::map<std::uint64_t, std::uint64_t> older_numbers_;
};

}  // namespace memberlist::messaging
