#include "messaging/link_speed.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace memberlist::messaging {

namespace {

using namespace std::chrono_literals;

constexpr Duration plain_time_per_byte = 32ns;        // 250 Mbit/s
constexpr Duration compressed_time_per_byte = 100ns;  // leaves room for LZW on a slow processor
// A greeting may have been late for other reasons, which must not make a slow link look fast.
constexpr Duration latency_max = 2ms;
// The lead covers a busy moment of either host, but not a link that has become slow.
constexpr Duration lead_max = 20ms;
// One long pause of the member must not count against the link for long.
constexpr Duration lag_max = 1s;
// Failed trials add at most one part in so many to the time of a connection's batches.
constexpr int time_per_trial_time = 32;

}  // namespace

LinkSpeed::LinkSpeed(Duration round_trip) : latency_(std::min(round_trip, latency_max)) {}

void LinkSpeed::on_confirmed(std::size_t bytes, Duration took) {
    const auto allowed = [&](Duration per_byte) {
        return latency_ + per_byte * static_cast<Duration::rep>(bytes);
    };
    if (bytes <= plain_bytes_max_) {
        lead_ = std::clamp(lead_ + allowed(plain_time_per_byte) - took, -lag_max, lead_max);
        // A rate limiter lets a burst through, so the size at most quadruples.
        plain_bytes_max_ = lead_ < 0s ? 0 : std::max(plain_bytes_max_, 4 * bytes);
    } else if (plain_bytes_max_ == 0 && took <= allowed(compressed_time_per_byte)) {
        lead_ += took / time_per_trial_time;
        if (lead_ >= 0s) plain_bytes_max_ = trial_bytes;
    }
    MEMBERLIST_ASSERT(plain_bytes_max_ == 0 || lead_ >= 0s);
}

}  // namespace memberlist::messaging
