#include "frame/arrived_bytes.hpp"

#include <algorithm>

namespace memberlist::frame {
namespace {

// A buffer of up to this size is copied in one go when it grows.
constexpr std::size_t small_bytes = 1024 * 1024;
// Copying to the next buffer starts when an eighth of the capacity is left. To finish in time, each
// byte that arrives from then on must move at least eight bytes, including the new bytes
// themselves. We move twice as many.
constexpr std::size_t spare_part = 8;
constexpr std::size_t copied_per_byte = 2 * spare_part;

}  // namespace

void ArrivedBytes::append(BytesView data, const SpareBuffers& buffers) {
    const std::size_t size = current_.size() + data.size();
    if (size > current_.capacity()) {
        if (next_.capacity() < size) next_ = buffers.take(std::max(size, 2 * current_.capacity()));
        copy_to_next(current_.size());
        current_.swap(next_);
        buffers.give_back(next_);
    }
    memberlist::append(current_, data);
    const std::size_t capacity = current_.capacity();
    if (capacity > small_bytes && capacity - size < capacity / spare_part) {
        if (next_.capacity() == 0) next_ = buffers.take(2 * capacity);
        copy_to_next(copied_per_byte * data.size());
    }
}

void ArrivedBytes::copy_to_next(std::size_t bytes) {
    const auto missing = BytesView(current_).subspan(next_.size());
    memberlist::append(next_, missing.first(std::min(bytes, missing.size())));
}

void ArrivedBytes::clear(const SpareBuffers& buffers) {
    buffers.give_back(current_);
    buffers.give_back(next_);
}

}  // namespace memberlist::frame
