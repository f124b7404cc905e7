#include "core/state/description.hpp"

#include <algorithm>
#include <memory>
#include <new>

#include "base/assert.hpp"

namespace memberlist::core {

namespace {

thread_local DescriptionPool* pool = nullptr;

}  // namespace

bool Description::says(const Fields& fields) const {
    return name() == fields.name && address() == fields.address &&
           address().ip.wire_bytes().size() == fields.address.ip.wire_bytes().size() &&
           repeats_meta(fields.meta) && versions() == fields.versions;
}

Description::Description(const Fields& fields)
    : Description(pool != nullptr ? pool->find_or_make(fields) : Description(make_block(fields))) {}

Description::Block* Description::make_block(const Fields& fields) {
    const BytesView meta = fields.meta.bytes;
    void* const memory = ::operator new(sizeof(Block) + fields.name.size() + meta.size());
    Block* const block = new (memory) Block{.name_bytes = static_cast<std::uint32_t>(fields.name.size()),
                                            .meta_bytes = static_cast<std::uint32_t>(meta.size()),
                                            .address = fields.address,
                                            .versions = fields.versions,
                                            .meta_is_nil = fields.meta.is_nil};
    char* const text = reinterpret_cast<char*>(block + 1);
    std::copy(meta.begin(), meta.end(), std::copy(fields.name.begin(), fields.name.end(), text));
    return block;
}

void Description::free() noexcept {
    std::destroy_at(block_);
    ::operator delete(block_);
}

DescriptionPool::DescriptionPool() {
    MEMBERLIST_ASSERT(pool == nullptr);
    pool = this;
}

DescriptionPool::~DescriptionPool() { pool = nullptr; }

Description DescriptionPool::find_or_make(const Description::Fields& fields) {
    if (const auto found = latest_.find(fields.name); found != latest_.end()) {
        if (found->second.says(fields)) return found->second;
        latest_.erase(found);
    }
    Description made(Description::make_block(fields));
    latest_.emplace(made.name(), made);
    return made;
}

}  // namespace memberlist::core
