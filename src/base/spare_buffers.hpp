// SpareBuffers: keeps a node's large buffers from one message to the next.
//
// An allocator returns large blocks to the system, and the page faults of a new one cost several
// times as much as encrypting its content. Go's collector reuses its memory by itself.
//
// Copies share their buffers. Thread-safe; small buffers take no lock.
#pragma once

#include <memory>

#include "memberlist/bytes.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

class SpareBuffers {
public:
    // Smaller buffers are not kept, because allocators reuse small blocks well enough.
    static constexpr std::size_t bytes_min = 16 << 10;
    static constexpr std::size_t count_max = 32;
    static constexpr Duration keep_time = std::chrono::milliseconds(500);

    // A default-constructed object keeps no buffers.
    SpareBuffers() = default;
    // Keeps at most `bytes_max` in all.
    explicit SpareBuffers(std::size_t bytes_max);

    // Returns an empty buffer with room for `bytes`, and for less than twice as many.
    Bytes take(std::size_t bytes) const {
        if (bytes >= bytes_min && shelf_ != nullptr) return take_large(bytes);
        Bytes fresh;
        fresh.reserve(bytes);
        return fresh;
    }
    // Takes the memory of `buffer`, and keeps it for reuse or frees it. Does not allocate.
    void give_back(Bytes& buffer) const {
        if (buffer.capacity() >= bytes_min && shelf_ != nullptr) keep(buffer);
        Bytes().swap(buffer);
    }
    // Frees the buffers that an earlier call, at least `keep_time` ago, has already found unused.
    // Call this from a timer that runs anyway, so that no node wakes up only to free buffers.
    void expire(TimePoint now) const;
    std::size_t kept_bytes() const;

private:
    struct Shelf;

    Bytes take_large(std::size_t bytes) const;
    void keep(Bytes& buffer) const;

    std::shared_ptr<Shelf> shelf_;
};

}  // namespace memberlist
