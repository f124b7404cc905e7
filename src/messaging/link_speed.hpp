// LinkSpeed: decides how large a batch of requests and replies may be sent without LZW.
//
// LZW takes longer than it saves above about 250 Mbit/s, but callers on a slow link depend on it.
// The time of a compressed batch cannot tell the two apart: it includes that of LZW, and the batch
// may have shrunk to next to nothing. So a quick compressed batch only permits a small plain one,
// and plain batches then have to prove the speed themselves. Go always compresses. Not thread-safe.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::messaging {

class LinkSpeed {
public:
    static constexpr std::size_t trial_bytes = 16 << 10;

    // For one connection, whose greeting took `round_trip`.
    explicit LinkSpeed(Duration round_trip = {});

    // Zero while the link counts as slow.
    std::size_t plain_bytes_max() const { return plain_bytes_max_; }
    // A batch has been confirmed after `took`. It was plain if plain_bytes_max() allowed that.
    void on_confirmed(std::size_t bytes, Duration took);

private:
    Duration latency_;
    // How much sooner the plain batches were confirmed than they had to be. Never negative while
    // the link counts as fast.
    Duration lead_{};
    std::size_t plain_bytes_max_ = 0;
};

}  // namespace memberlist::messaging
