// StreamAssembly puts captured TCP segments in order, and delivers the messages of each direction
// as a StreamSplitter finds them. Segments may be reordered, repeated or missing.
//
// Memory is bounded. If too many directions are open, the oldest one is ended; if they hold too
// many bytes, the largest one is. The bytes of a gap count as lost when too many segments wait
// after the gap, or when its direction is ended.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "debug/capture_frame.hpp"
#include "dissect/stream_splitter.hpp"

namespace memberlist::tools {

class StreamAssembly {
public:
    static constexpr std::size_t default_bytes_max = std::size_t{128} << 20;

    explicit StreamAssembly(std::function<void(const Arrival&)> on_message,
                            std::size_t bytes_max = default_bytes_max)
        : on_message_(std::move(on_message)), bytes_max_(bytes_max) {}

    void add(WallTime time, const Segment& segment);
    // Ends all open directions at the end of the capture.
    void finish();

private:
    struct Route {
        SocketAddress from;
        SocketAddress to;
        auto operator<=>(const Route&) const = default;
        Route back() const { return {to, from}; }
    };
    // A segment that arrived early: some bytes before it are still missing.
    struct Early {
        WallTime time;
        Segment header;  // without its payload
        Bytes payload;
    };
    // Offsets count the bytes of a direction from `first`, and do not wrap around.
    struct Direction {
        Route route;
        StreamSplitter messages;
        WallTime begun;
        bool has_syn = false;
        std::uint32_t first = 0;  // sequence number of the first byte seen
        WallTime last_seen{};
        std::int64_t next = 0;                  // offset of the next byte
        std::optional<std::int64_t> end{};      // offset of the FIN
        std::map<std::int64_t, Early> ahead{};  // segments after a gap, by offset
        std::size_t ahead_bytes = 0;
        std::size_t counted_bytes = 0;  // this direction's share of held_bytes_
    };
    // What is remembered of a direction after its end.
    struct Ended {
        // The sequence numbers of the direction's first byte, and of its end.
        std::uint32_t first = 0;
        std::uint32_t end = 0;
        std::string label;
    };

    Direction* direction_for(WallTime time, const Segment& segment);
    Direction* find_open(const Route& route);
    const Ended* find_ended(const Route& route) const;
    bool is_repetition(const Route& route, const Segment& segment) const;
    Direction& oldest();
    Direction& largest();

    void add_to(Direction& direction, WallTime time, const Segment& segment);
    void take(Direction& direction, WallTime time, std::int64_t offset, const Segment& segment);
    void take_ahead(Direction& direction);
    void skip_gap(Direction& direction);
    // Ends a direction. `why` says why an unfinished message lacks its rest; it is Missing::nothing
    // if the sender really sent no more.
    void close(Direction& direction, Missing why);
    void recount(Direction& direction);

    void deliver_ready(Direction& direction);
    void deliver(const Direction& direction, Arrival message);
    std::optional<std::string> label_of_dialer(const Route& route);

    std::function<void(const Arrival&)> on_message_;
    std::size_t bytes_max_;
    std::size_t held_bytes_ = 0;
    std::map<Route, Direction> directions_;
    std::set<std::pair<WallTime, Route>> by_age_;  // an entry for each of `directions_`
    std::map<Route, Ended> ended_;
    // The previous contents of `ended_`, which are moved here whenever `ended_` is full.
    std::map<Route, Ended> ended_earlier_;
};

}  // namespace memberlist::tools
