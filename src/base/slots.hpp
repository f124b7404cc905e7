// Slots: a container whose values never move. A small number, the slot, identifies each value.
//
// Memory is allocated in blocks of 64 values. A new value takes the lowest free slot, so the upper
// blocks empty out after a burst and are freed. If an allocation fails, nothing changes. Not
// thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"

namespace memberlist {

template <class T>
class Slots {
public:
    Slots() = default;
    Slots(Slots&&) noexcept = default;
    Slots& operator=(Slots&&) = delete;
    ~Slots() {
        for (std::uint32_t slot = 0; slot < end(); ++slot) {
            if (contains(slot)) std::destroy_at(&(*this)[slot]);
        }
    }

    template <class... Arguments>
    std::uint32_t insert(Arguments&&... arguments) {
        reserve_slot();
        Block& block = *blocks_[open_];
        const auto index = static_cast<std::uint32_t>(std::countr_one(block.used));
        std::construct_at(block.at(index), std::forward<Arguments>(arguments)...);
        block.used |= std::uint64_t{1} << index;
        ++size_;
        return open_ * block_size + index;
    }

    void erase(std::uint32_t slot) {
        MEMBERLIST_ASSERT(contains(slot));
        const std::uint32_t number = slot / block_size;
        Block& block = *blocks_[number];
        std::destroy_at(block.at(slot % block_size));
        block.used &= ~(std::uint64_t{1} << slot % block_size);
        --size_;
        open_ = std::min(open_, number);
        // Keeps the first block, so that a small container does not allocate again and again.
        if (block.used == 0 && number > 0) blocks_[number].reset();
        while (!blocks_.empty() && !blocks_.back()) blocks_.pop_back();
    }

    bool contains(std::uint32_t slot) const {
        const std::uint32_t number = slot / block_size;
        return number < blocks_.size() && blocks_[number] &&
               (blocks_[number]->used >> slot % block_size & 1) != 0;
    }
    // `slot` must hold a value.
    T& operator[](std::uint32_t slot) { return *blocks_[slot / block_size]->at(slot % block_size); }
    const T& operator[](std::uint32_t slot) const {
        return *blocks_[slot / block_size]->at(slot % block_size);
    }

    std::size_t size() const { return size_; }
    // All slots in use are below this one.
    std::uint32_t end() const { return static_cast<std::uint32_t>(blocks_.size()) * block_size; }

private:
    static constexpr std::uint32_t block_size = 64;

    struct Block {
        T* at(std::uint32_t index) { return reinterpret_cast<T*>(memory.data()) + index; }

        std::uint64_t used = 0;  // one bit per slot, set if the slot holds a value
        alignas(T) std::array<std::byte, block_size * sizeof(T)> memory;
    };

    // Makes `open_` the number of a block with a free slot.
    void reserve_slot() {
        constexpr std::uint64_t full = ~std::uint64_t{0};
        while (open_ < blocks_.size() && blocks_[open_] && blocks_[open_]->used == full) ++open_;
        if (open_ == blocks_.size()) {
            reserve_room(blocks_);
            blocks_.push_back(std::make_unique_for_overwrite<Block>());
        } else if (!blocks_[open_]) {
            blocks_[open_] = std::make_unique_for_overwrite<Block>();
        }
    }

    // A block without values may be freed, which leaves a null pointer. The last one is never null.
    std::vector<std::unique_ptr<Block>> blocks_;
    std::uint32_t open_ = 0;  // the blocks below this one are full
    std::size_t size_ = 0;
};

}  // namespace memberlist
