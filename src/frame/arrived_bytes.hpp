// ArrivedBytes: the bytes of a stream, in one piece of memory that grows without long pauses.
//
// A vector copies everything whenever it grows: for a message of 20 MiB that is 16 MiB at once.
// This buffer starts to fill its next, larger memory before the current one is full, and copies a
// few bytes for each byte that arrives. It takes no more memory than a vector does while growing.
#pragma once

#include "base/spare_buffers.hpp"

namespace memberlist::frame {

class ArrivedBytes {
public:
    // Appends `data`. The time taken depends on the size of `data`, not on the bytes already
    // stored.
    void append(BytesView data, const SpareBuffers& buffers = {});
    // Releases the memory.
    void clear(const SpareBuffers& buffers = {});

    // Valid until the next call of append() or clear().
    BytesView view() const { return current_; }

private:
    void copy_to_next(std::size_t bytes);

    Bytes current_;
    // The next, larger buffer, with a copy of the start of `current_`. Empty most of the time.
    Bytes next_;
};

}  // namespace memberlist::frame
