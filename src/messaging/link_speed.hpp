// LinkSpeed: decides how large a batch of requests and replies may be sent without LZW.
//
// LZW takes longer than it saves above about 250 Mbit/s, but callers on a slow link depend on it.
// The time of a compressed batch cannot tell the two apart: it includes that of LZW, and the batch
// may have shrunk to next to nothing. So quick compressed batches only permit a small plain one,
// and plain batches then have to prove the speed themselves. Go always compresses. Not thread-safe.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::messaging {

class LinkSpeed {
public:
    static constexpr std::size_t trial_bytes = 16 << 10;
    // A rate limiter lets a burst through at full speed. Its callers need that burst for
    // compressed bytes, so a trial waits until more than a burst has passed quickly.
    static constexpr std::size_t bytes_before_trial = 8 << 20;

    // For one connection, whose greeting took `round_trip`.
    explicit LinkSpeed(Duration round_trip = {});

    // For a batch that begins with a message of `message_bytes`. Zero: compress it.
    std::size_t plain_bytes_max(std::size_t message_bytes, Duration time_left) const;
    // A batch has been confirmed after `took`.
    void on_plain_confirmed(std::size_t bytes, Duration took);
    void on_compressed_confirmed(std::size_t bytes, Duration took);

private:
    Duration latency_;
    // How much sooner the plain batches were confirmed than they had to be. Never negative while
    // the link counts as fast.
    Duration lead_{};
    std::size_t quick_bytes_ = 0;   // compressed, less what slow batches should have carried
    std::size_t proven_bytes_ = 0;  // the largest plain batch; zero while the link counts as slow
};

}  // namespace memberlist::messaging
