#include "messaging/compression_choice.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/seconds.hpp"

namespace memberlist::messaging {

namespace {

// Compressed bytes must have crossed the link at 128 Mbit/s before a batch goes without. On slower
// links, compression always wins, and one trial could take many times as long.
constexpr double fast_bytes_per_second = 16e6;
// Compression also spares the network, so going without must be clearly quicker.
constexpr double clearly = 0.9;
constexpr unsigned pause_factor = 8;
constexpr unsigned pause_max = 4'096;
// For a trial that was quicker, but not swift. A busy host makes a swift link look like that.
constexpr unsigned short_pause_max = 64;
// After this many uncompressed batches, one is compressed, in case the data or the link have
// changed.
constexpr unsigned plain_run_max = 64;

int size_class(std::size_t bytes) { return std::countl_zero(bytes); }

}  // namespace

bool is_swift(std::size_t bytes, Duration took) {
    return took < std::chrono::nanoseconds(7) * static_cast<Duration::rep>(bytes);
}

bool CompressionChoice::compresses(std::size_t bytes) const {
    const auto found = courses_.find(size_class(bytes));
    return found == courses_.end() || found->second.compressed_left > 0 || !found->second.is_link_fast;
}

void CompressionChoice::on_compressed(std::size_t bytes, std::size_t wire_bytes, Duration took) {
    Course& course = courses_[size_class(bytes)];
    course.compressed = {course.compressed[1], to_seconds(took) / static_cast<double>(bytes)};
    course.is_link_fast = static_cast<double>(wire_bytes) > to_seconds(took) * fast_bytes_per_second;
    if (course.compressed_left > 0) --course.compressed_left;
}

// A trial fails by its first batch, or later by two slow batches in a row. On a link that is not
// swift, it fails even if this data does not shrink, because the next may shrink to nothing.
void CompressionChoice::on_plain(std::size_t bytes, std::size_t answer_bytes, Duration took) {
    Course& course = courses_[size_class(bytes)];
    const double per_byte = to_seconds(took) / static_cast<double>(bytes + answer_bytes);
    const bool is_quicker = per_byte < clearly * std::ranges::min(course.compressed);
    const bool is_good = is_quicker && is_swift(bytes + answer_bytes, took);
    if (!std::exchange(course.was_good, is_good) && !is_good) {
        course.pause = std::min(course.pause * pause_factor, is_quicker ? short_pause_max : pause_max);
        course.compressed_left = course.pause;
        course.plain_run = 0;
    } else if (++course.plain_run % plain_run_max == 0) {
        course.compressed_left = course.pause = 1;
    }
}

}  // namespace memberlist::messaging
