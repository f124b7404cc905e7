// TreeBudget limits the size of the tree into which a packet or stream is decoded, so that the
// input does not determine how much memory decoding takes.
#pragma once

#include <cstddef>

#include "wire/limits.hpp"

namespace memberlist::tools {

struct TreeBudget {
    explicit TreeBudget(const wire::Limits& limits)
        : messages(limits.packet_messages), expansion_bytes(limits.packet_work_bytes) {}

    // Decrements `left`. Returns false if nothing is left.
    static bool take(std::size_t& left) {
        if (left == 0) return false;
        --left;
        return true;
    }

    /// Messages left per packet, including compounds and their parts.
    std::size_t messages;
    /// Decompressed bytes left per packet, for all its compressions together.
    std::size_t expansion_bytes;
    std::size_t members = 16'384;  ///< Members left per push/pull.
    /// Fields left per tree; further fields are read but not shown.
    std::size_t fields = 131'072;
    /// Parts of payloads left per tree: tags, entries of tables and the like.
    std::size_t contents = 65'536;
};

}  // namespace memberlist::tools
