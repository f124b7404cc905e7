// EventQueue: holds the pending events of a simulated world, earliest first. Events at the same
// time keep the order in which they were scheduled.
//
// Events are small plain values. Their payload (a datagram, a connection) is stored in tables of
// the world, under the key `subject`. Pushing and popping take O(log n). Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/assert.hpp"
#include "memberlist/time.hpp"

namespace memberlist::sim {

// Identifies a host of the world, regardless of the process that runs on it. Never reused.
enum class HostId : std::uint32_t {};

inline constexpr HostId no_host{0xffff'ffffU};

enum class SimEventKind : std::uint8_t {
    wake,  // the next deadline of the host's process is due
    // A packet arrives. SimEvent::subject is its key; SimEvent::detail is 1 if the packet has
    // already waited for a process that reads slowly.
    datagram,
    dial_retried,   // subject: a connection whose SYN was lost; the SYN is sent again
    dial_arrived,   // the SYN reaches the other host
    dial_accepted,  // the process on the other host accepts the connection
    dial_answered,  // the dialer learns the outcome; detail: 1 if it is connected
    // The next bytes of a stream, or its end, reach the receiver. SimEvent::detail is the sending
    // side: 0 for the dialer, 1 for the acceptor.
    stream_ready,
    // The side of a connection in SimEvent::detail learns that all it wrote was sent.
    stream_closed,
    // The side of a connection in SimEvent::detail learns that the connection is broken.
    stream_reset,
    call,  // A function passed to World::call_at() is due. SimEvent::subject is its key.
};

struct SimEvent {
    TimePoint at{};
    std::uint64_t sequence = 0;
    std::uint64_t subject = 0;
    HostId host = no_host;
    SimEventKind kind = SimEventKind::wake;
    std::uint8_t detail = 0;
};

class EventQueue {
public:
    void push(TimePoint at, SimEventKind kind, HostId host, std::uint64_t subject = 0,
              std::uint8_t detail = 0) {
        heap_.push_back({at, next_sequence_++, subject, host, kind, detail});
        std::push_heap(heap_.begin(), heap_.end(), is_later);
    }

    bool empty() const { return heap_.empty(); }
    std::size_t size() const { return heap_.size(); }
    TimePoint next() const { return heap_.empty() ? TimePoint::max() : heap_.front().at; }

    SimEvent pop() {
        MEMBERLIST_ASSERT(!heap_.empty());
        std::pop_heap(heap_.begin(), heap_.end(), is_later);
        const SimEvent event = heap_.back();
        heap_.pop_back();
        return event;
    }

private:
    static bool is_later(const SimEvent& a, const SimEvent& b) {
        return a.at != b.at ? a.at > b.at : a.sequence > b.sequence;
    }

    std::vector<SimEvent> heap_;
    std::uint64_t next_sequence_ = 0;
};

}  // namespace memberlist::sim
