// MemberTree: members sorted by name, with cheap snapshots by copy-on-write.
//
// A tree of two levels: chunks of at most `chunk_max` sorted entries. Each chunk is marked with the
// edition in which it was created. Chunks of the current edition are not shared and are changed in
// place; older ones may be shared and are copied first. The owner starts a new edition by copying
// the tree, which copies the pointers to chunks. An edit thus copies O(sqrt(n)) pointers for up to
// tens of thousands of members, and a tree that is never shared is never copied. Neighboring
// chunks that together fit half a chunk are merged, so there are O(n / chunk_max) chunks after any
// sequence of edits.
//
// Entries are compact. The Nodes that Members::Iterator refers to are created for a whole chunk at
// the first access, and live as long as that chunk, so all trees that share a chunk share its
// Nodes.
//
// If an allocation fails, the tree stays valid, and the edit was made completely or not at all. A
// shared tree must not be changed. Any number of threads may read it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/compact_node.hpp"

namespace memberlist::api {

class MemberTree {
public:
    struct Entry : core::CompactNode {
        std::uint64_t name_hash = 0;  ///< For Members::owners(); see owner_score.hpp.
    };

    static constexpr std::size_t chunk_max = 256;

    // Inserts `node` or replaces the entry of the same name. Returns the replaced entry, if any.
    std::optional<Entry> put(core::CompactNode node, std::uint64_t edition);
    // Returns the removed entry, if there was one of that name.
    std::optional<Entry> remove(std::string_view name, std::uint64_t edition);

    // Returns null if no member has this name. The pointer is valid until the next edit.
    const Entry* find(std::string_view name) const;
    std::size_t size() const { return size_; }
    std::size_t suspects() const { return suspects_; }  // includes unreachable members
    std::size_t unreachable() const { return unreachable_; }

    // Chunks are never empty.
    std::size_t chunks() const { return chunks_.size(); }
    std::size_t chunk_size(std::size_t chunk) const { return chunks_[chunk]->entries.size(); }
    std::span<const Entry> entries_of(std::size_t chunk) const { return chunks_[chunk]->entries; }
    const Entry& at(std::size_t chunk, std::size_t index) const { return chunks_[chunk]->entries[index]; }

    // The entry as a Node. Only for a shared tree, because its chunks never change again.
    const Node& node_at(std::size_t chunk, std::size_t index) const {
        const Nodes* const nodes = chunks_[chunk]->nodes.load(std::memory_order_acquire);
        return (nodes != nullptr ? *nodes : chunks_[chunk]->create_nodes())[index];
    }

private:
    using Nodes = std::vector<Node>;
    struct Chunk {
        Chunk(std::uint64_t created_in, std::vector<Entry> sorted)
            : edition(created_in), entries(std::move(sorted)) {}
        Chunk(const Chunk&) = delete;
        Chunk& operator=(const Chunk&) = delete;
        ~Chunk() { delete nodes.load(); }

        const Nodes& create_nodes();

        std::uint64_t edition;
        std::vector<Entry> entries;
        std::atomic<const Nodes*> nodes{nullptr};  // owned; set at most once
    };

    std::size_t chunk_of(std::string_view name) const;
    std::vector<Entry>& own_entries(std::size_t chunk, std::uint64_t edition);
    void count(const Entry& entry);
    void discount(const Entry& entry);
    void split(std::size_t chunk, std::uint64_t edition);
    bool merge_with_next(std::size_t chunk, std::uint64_t edition);

    std::vector<std::shared_ptr<Chunk>> chunks_;
    std::size_t size_ = 0;
    std::size_t suspects_ = 0;
    std::size_t unreachable_ = 0;
};

}  // namespace memberlist::api
