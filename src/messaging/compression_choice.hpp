// CompressionChoice: decides whether the large batches to one member are compressed, by how soon
// each way has got batches confirmed.
//
// On a fast link, compressing takes longer than sending the bytes that it saves. Where that begins
// depends on the processors, the link and the data, so it is measured. Batches begin compressed.
// Going without is tried only on a link that has shown speed, and less often after each failure.
// Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <limits>
#include <map>

#include "memberlist/time.hpp"

namespace memberlist::messaging {

// Whether bytes have crossed a link faster than one of 1 Gbit/s allows.
bool is_swift(std::size_t bytes, Duration took);

class CompressionChoice {
public:
    // Whether to compress a batch with this many bytes of messages.
    bool compresses(std::size_t bytes) const;
    // A compressed batch has been confirmed. It had `wire_bytes` after compression.
    void on_compressed(std::size_t bytes, std::size_t wire_bytes, Duration took);
    // An uncompressed batch has been confirmed, and the confirmation has brought `answer_bytes`.
    void on_plain(std::size_t bytes, std::size_t answer_bytes, Duration took);
    // The link may have become much slower.
    void forget() { courses_.clear(); }

private:
    static constexpr double unknown = std::numeric_limits<double>::infinity();

    // What we know about batches of similar sizes. Others are not comparable, because a round trip
    // takes the same time for all.
    struct Course {
        // Seconds per byte of the last two compressed batches. A single one may have been held up.
        std::array<double, 2> compressed{unknown, unknown};
        bool is_link_fast = false;
        unsigned compressed_left = 2;  // batches to compress before one goes without
        unsigned pause = 1;            // `compressed_left` after the last failure
        unsigned plain_run = 0;        // uncompressed batches since the last failure
        bool was_good = false;         // whether the last of those was swift, and beat `compressed`
    };

    std::map<int, Course> courses_;  // one for each power of two
};

}  // namespace memberlist::messaging
