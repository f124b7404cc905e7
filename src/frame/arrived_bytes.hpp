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
    // Takes time for the bytes of `data`, not for those that are already there.
    void append(BytesView data, const SpareBuffers& buffers = {});
    // Releases the memory.
    void clear(const SpareBuffers& buffers = {});

    // Valid until the next call of append() or clear().
    BytesView view() const { return current_; }

private:
    void copy_to_next(std::size_t bytes);

    Bytes current_;
    Bytes next_;  // begins with the same bytes; empty most of the time
};

}  // namespace memberlist::frame
