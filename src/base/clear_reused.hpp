// clear_reused: empties a list or buffer that the next step uses again. It keeps the memory that
// usual steps need, so that they allocate nothing, but frees most of the memory of an unusually
// large list.
#pragma once

#include <cstddef>
#include <new>
#include <vector>

namespace memberlist {

// The capacity to which a large list is shrunk. It is not zero, because a step needs room in its
// lists even to report that memory has run out.
inline constexpr std::size_t reused_room_min = 64;

// Empties `items`, and never fails: if a small replacement cannot be allocated, the list keeps its
// large capacity.
template <class T>
void clear_reused(std::vector<T>& items) {
    constexpr std::size_t bytes_kept = 256 * 1024;
    items.clear();
    if (items.capacity() * sizeof(T) <= bytes_kept) return;
    try {
        std::vector<T> small;
        small.reserve(reused_room_min);
        items.swap(small);
    } catch (const std::bad_alloc&) {
    }
}

}  // namespace memberlist
