#include "frame/arrived_bytes.hpp"

#include <algorithm>

namespace memberlist::frame {
namespace {

// Copied at once.
constexpr std::size_t small_bytes = 1024 * 1024;
// Copying starts when an eighth of the memory is left. It is complete in time if each byte that
// arrives in there moves at least eight, and the arrived ones themselves.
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
