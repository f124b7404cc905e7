// Decides which accepted streams stay unread for now, so that none is closed because we are slow.
//
// A stream is busy while we work on its message, leave it unread or answer its push/pull, and while
// it brings `progress_bytes` per StreamLimits::accepted_grace. A busy stream keeps its slot, and
// new streams wait for it. Go reads all streams at once, without a bound.
#pragma once

#include "endpoint/endpoint_config.hpp"
#include "endpoint/streams/session_table.hpp"

namespace memberlist::endpoint {

inline constexpr std::size_t progress_bytes = 16 * 1024;

enum class Admission : std::uint8_t {
    open,  ///< The new stream need not wait.
    busy,  ///< The new stream should wait for busy streams to end.
    /// The new stream would be refused: the slots are taken by streams that are idle, but too young
    /// to be closed.
    full,
};

// Decides, from the open streams in `table` at the time `now`, which streams have to wait.
struct BackPressure {
    const StreamLimits& limits;
    const SessionTable& table;
    TimePoint now;
    std::size_t members = 1;

    Admission admission(const IpAddress& from) const;
    // The stream that would be closed to make room for a new stream from `from`: the oldest that is
    // not busy.
    std::optional<StreamSlots::Candidate> candidate(const IpAddress& from) const;
    // The stream that would be closed to make room for a new push/pull: the oldest push/pull that
    // is not busy.
    std::optional<StreamSlots::Candidate> push_pull_candidate() const;
    // Whether this stream's socket should be left unread for now. Once half of
    // StreamLimits::held_bytes_max is used, the large messages of each address are read one after
    // the other. Otherwise partial messages could fill the other half before any is complete.
    bool must_pause(StreamId id) const;
};

}  // namespace memberlist::endpoint
