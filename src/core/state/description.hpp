// Description: the name, address, metadata and versions that a member announces.
//
// It is immutable, and all copies share one block of memory, also between the node's own table and
// the list that the application reads. Copies may be made, read and destroyed on any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "memberlist/node.hpp"
#include "wire/message.hpp"

namespace memberlist::core {

class Description {
public:
    // The fields of a description, as views.
    struct Fields {
        std::string_view name;
        SocketAddress address{};
        /// Go distinguishes nil from empty metadata, so we forward it as received.
        wire::NilableBytes meta{};
        ProtocolVersions versions{};
    };

    explicit Description(const Fields& fields);
    // A placeholder that must not be read. It takes half the room of a std::optional.
    static Description none() { return Description(static_cast<Block*>(nullptr)); }
    Description(const Description& other) noexcept : block_(other.block_) {
        if (block_ != nullptr) block_->references.fetch_add(1, std::memory_order_relaxed);
    }
    // `other` may only be assigned to or destroyed afterwards.
    Description(Description&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
    Description& operator=(Description other) noexcept {
        std::swap(block_, other.block_);
        return *this;
    }
    ~Description() {
        if (block_ != nullptr && block_->references.fetch_sub(1, std::memory_order_acq_rel) == 1) free();
    }

    // Whether both descriptions share one block of memory, because one is a copy of the other.
    bool is_shared_with(const Description& other) const { return block_ == other.block_; }

    std::string_view name() const { return {text(), block_->name_bytes}; }
    const SocketAddress& address() const { return block_->address; }
    BytesView meta() const { return as_bytes({text() + block_->name_bytes, block_->meta_bytes}); }
    wire::NilableBytes wire_meta() const {
        return block_->meta_is_nil ? wire::NilableBytes{} : wire::NilableBytes{meta()};
    }
    const ProtocolVersions& versions() const { return block_->versions; }

    // Whether the metadata are the same on the wire: nil and empty differ.
    bool repeats_meta(const wire::NilableBytes& theirs) const {
        const BytesView ours = meta();
        return block_->meta_is_nil == theirs.is_nil &&
               std::equal(ours.begin(), ours.end(), theirs.bytes.begin(), theirs.bytes.end());
    }
    // Whether all fields are the same on the wire, including the form of the IP address and whether
    // the metadata is nil or empty.
    bool says(const Fields& fields) const;

private:
    friend class DescriptionPool;

    // The name and the metadata follow the block in memory.
    struct Block {
        std::atomic<std::uint32_t> references = 1;
        std::uint32_t name_bytes;
        std::uint32_t meta_bytes;
        SocketAddress address;
        ProtocolVersions versions;
        bool meta_is_nil;
    };

    explicit Description(Block* block) : block_(block) {}
    static Block* make_block(const Fields& fields);
    const char* text() const { return reinterpret_cast<const char*>(block_ + 1); }
    void free() noexcept;

    Block* block_;
};

// While a pool exists, equal descriptions made on its thread share one block of memory. For
// simulations, where thousands of nodes list the same members. At most one per thread.
class DescriptionPool {
public:
    DescriptionPool();
    ~DescriptionPool();
    DescriptionPool(const DescriptionPool&) = delete;
    DescriptionPool& operator=(const DescriptionPool&) = delete;

private:
    friend class Description;

    Description find_or_make(const Description::Fields& fields);

    std::unordered_map<std::string_view, Description> latest_;  // by name
};

}  // namespace memberlist::core
