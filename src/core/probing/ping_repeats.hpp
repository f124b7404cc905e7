// PingRepeats: when a ping of a probe counts as lost, and how often the probe may repeat it.
//
// A ping counts as lost after TCP's retransmission timeout (RFC 6298): the smoothed round trip plus
// four times its mean deviation. One estimate serves all members. If some are near and some far,
// the deviation is large, so the timeout suits the far ones, too.
//
// As long as no packets are lost, a silent member is probably gone, and Config::pings_per_probe
// pings are enough. The more pings recent probes needed to get an answer, the more a probe may
// send.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::core {

class PingRepeats {
public:
    static constexpr std::size_t pings_max = 10;

    // Updates the estimate with the round trip of a ping that a member has answered directly.
    void on_round_trip(Duration round_trip) {
        if (!smoothed_) {
            smoothed_ = round_trip;
            deviation_ = round_trip / 2;
            return;
        }
        const Duration difference = round_trip - *smoothed_;
        deviation_ += (std::chrono::abs(difference) - deviation_) / 4;
        *smoothed_ += difference / 8;
    }
    // A probe was answered, in a packet, after it had sent `pings` pings.
    void on_answer(std::size_t pings) {
        repeats_ += (static_cast<double>(pings - 1) - repeats_) / 8;
        stream_answers_ = 0;
    }
    // A probe was answered only over a stream.
    void on_stream_answer() { ++stream_answers_; }

    // How long to wait for an ack. Returns nullopt if no round trip has been measured yet.
    std::optional<Duration> timeout() const {
        if (!smoothed_) return std::nullopt;
        return *smoothed_ + 4 * deviation_;
    }
    // How many pings a probe may send, including the first. `usual`: the number without losses.
    std::size_t pings_allowed(std::size_t usual) const {
        if (stream_answers_ >= (smoothed_ ? 4U : 2U)) return 1;  // UDP is blocked
        return std::min(pings_max, usual + static_cast<std::size_t>(std::lround(10 * repeats_)));
    }

private:
    std::optional<Duration> smoothed_;
    Duration deviation_{};
    double repeats_ = 0;              // moving average of the repeats per answered probe
    std::size_t stream_answers_ = 0;  // consecutive probes answered only over a stream
};

}  // namespace memberlist::core
