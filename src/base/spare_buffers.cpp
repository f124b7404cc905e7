#include "base/spare_buffers.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <mutex>
#include <optional>
#include <vector>

#include "base/fork.hpp"

namespace memberlist {

struct SpareBuffers::Shelf {
    struct Spare {
        Bytes buffer;
        // When to free the buffer. Set by the first call of expire() that finds the buffer here.
        std::optional<TimePoint> expiry{};
    };

    explicit Shelf(std::size_t limit) : bytes_max(limit) { spares.reserve(count_max); }

    Bytes remove(std::vector<Spare>::iterator spare) {
        Bytes buffer = std::move(spare->buffer);
        spares.erase(spare);
        bytes -= buffer.capacity();
        return buffer;
    }
    // Keep no buffer above a third of the limit: it would push out the other buffers that a message
    // of its size needs.
    bool may_keep(std::size_t capacity) const { return capacity <= bytes_max / 3; }

    const std::size_t bytes_max;
    Mutex mutex;                // guards changes to the members below
    std::vector<Spare> spares;  // the oldest first
    std::atomic<std::size_t> bytes = 0;
};

SpareBuffers::SpareBuffers(std::size_t bytes_max) : shelf_(std::make_shared<Shelf>(bytes_max)) {}

Bytes SpareBuffers::take_large(std::size_t bytes) const {
    std::unique_lock lock(shelf_->mutex);
    // Search from the newest buffer, which is most likely to be in the processor's cache.
    const auto found = std::find_if(shelf_->spares.rbegin(), shelf_->spares.rend(), [&](const auto& spare) {
        return spare.buffer.capacity() >= bytes && spare.buffer.capacity() < 2 * bytes;
    });
    if (found != shelf_->spares.rend()) return shelf_->remove(std::prev(found.base()));
    // Messages this large determine the node's peak memory use, so free the spare buffers first.
    while (bytes >= shelf_->bytes_max && !shelf_->spares.empty()) shelf_->remove(shelf_->spares.begin());
    lock.unlock();
    // The capacity is rounded up, so that the buffer can later be reused for the same payload with
    // one more header.
    const std::size_t step = shelf_->may_keep(bytes) ? std::bit_floor(bytes) / 16 : 1;
    Bytes fresh;
    fresh.reserve((bytes + step - 1) / step * step);
    return fresh;
}

void SpareBuffers::keep(Bytes& buffer) const {
    if (!shelf_->may_keep(buffer.capacity())) return;
    const std::lock_guard lock(shelf_->mutex);
    while (shelf_->spares.size() == count_max || shelf_->bytes + buffer.capacity() > shelf_->bytes_max)
        shelf_->remove(shelf_->spares.begin());
    shelf_->bytes += buffer.capacity();
    buffer.clear();
    shelf_->spares.emplace_back().buffer.swap(buffer);
}

void SpareBuffers::expire(TimePoint now) const {
    if (kept_bytes() == 0) return;
    const std::lock_guard lock(shelf_->mutex);
    std::vector<Shelf::Spare>& spares = shelf_->spares;
    for (Shelf::Spare& spare : spares) spare.expiry = spare.expiry.value_or(now + keep_time);
    while (!spares.empty() && spares.front().expiry <= now) shelf_->remove(spares.begin());
}

std::size_t SpareBuffers::kept_bytes() const { return shelf_ != nullptr ? shelf_->bytes.load() : 0; }

}  // namespace memberlist
