// EventChannel: a bounded queue of a Serf node's events, for a program that handles them in a loop.
// The reader may take its time, and may call the node's blocking functions. Go: Config.EventCh.
//
//   serf::EventChannel events;
//   config.events = events;
//   serf::Serf node = serf::Serf::create(config).value();
//   while (const auto record = events.next()) handle(node, record->event);
//
// The node never waits for the reader. When the queue is full, the node drops the oldest event, and
// its log warns at most once a minute. Without a snapshot, Go's node waits instead, which here
// would stop a program that reads on the node's thread. After a gap in the sequence numbers, read
// the members again.
//
// The channel ends when its node has stopped and has written its files. Queued events stay readable
// after that. serf/asio.hpp has async_next().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "memberlist/event_stream.hpp"
#include "memberlist/export.hpp"
#include "memberlist/result.hpp"
#include "serf/event.hpp"

#ifndef DOXYGEN
namespace memberlist::detail {
class ChannelQueue;
}
#endif

namespace memberlist::serf {

// The reading end of a node's events. Thread-safe. Copies share one queue, so each event goes to
// only one of several readers.
class MEMBERLIST_API EventChannel {
public:
    // An event and its number.
    struct Record {
        std::uint64_t sequence = 0;  ///< Starts at 1. A gap means that events were dropped.
        Event event;                 ///< The same event that Config::on_event gets.
    };

    // Creates an empty channel, for Config::events of one node.
    explicit EventChannel(EventStreamLimits limits = {});
    // Shares the queue of `other`. A move does the same, so a channel is never left without one.
    EventChannel(const EventChannel& other) = default;
    // Shares the queue of `other` from now on.
    EventChannel& operator=(const EventChannel& other) = default;

    // Takes the oldest queued event, or waits for the next one, for at most `timeout` on the
    // system's clock; zero is `no_timeout`. A channel that no node has taken yet waits, too. On a
    // thread that runs the context of a node from create_on(), use async_next(): waiting would stop
    // that node. Errors:
    // - `shutting_down`: the node has stopped, and all events have been read.
    // - `would_deadlock`: the queue is empty, and the caller is a callback of any node of this
    //   process, or the node is in a testing::Network.
    // - `timed_out`: no event came within `timeout`, or the queue is empty and `timeout` is
    //   negative.
    Result<Record> next(Duration timeout = no_timeout);
    // Takes the oldest queued event, if any, without waiting. nullopt does not tell you whether the
    // channel has ended; use next() for that.
    std::optional<Record> try_next();

private:
    friend class detail::ChannelQueue;

    std::shared_ptr<detail::ChannelQueue> queue_;
};

}  // namespace memberlist::serf
