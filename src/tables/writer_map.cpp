#include "tables/writer_map.hpp"

#include <algorithm>
#include <bit>

namespace memberlist::tables {

namespace {

constexpr std::size_t tombstone_bytes_min = 4'096;

// A change copies one block and the pointers to all others. This keeps both cheap.
std::size_t block_bytes_for(std::size_t map_bytes) {
    return std::max<std::size_t>(2'048, std::size_t{8} << std::bit_width(map_bytes) / 2);
}

}  // namespace

// Fills a map with records and whole blocks, in the order of their keys.
class WriterMap::Builder {
public:
    Builder(const WriterMap& like, std::uint64_t floor, std::uint64_t version)
        : map_(like.writer_, like.run_, floor), block_bytes_(block_bytes_for(like.bytes())) {
        map_.version_ = version;
        map_.blocks_.reserve(like.blocks_.size() + 1);
    }

    void add(const Record& record) { append_record(record, pending_); }
    void add(const SharedBlock& block) {
        // A block that has shrunk takes in its neighbor, or blocks would get ever smaller.
        if (!pending_.empty() && pending_.size() + block->records.size() < 2 * block_bytes_)
            return append(pending_, block->records);
        flush();
        adopt(block);
    }
    WriterMap finish() {
        flush();
        return std::move(map_);
    }

private:
    void flush() {
        for (BytesView rest = pending_; !rest.empty();) adopt(take_block(rest));
        pending_.clear();
    }
    SharedBlock take_block(BytesView& rest) const {
        const BytesView all = rest;
        auto block = std::make_shared<Block>();
        while (const auto record = take_record(rest)) {
            block->newest = std::max(block->newest, record->version);
            if (record->value) ++block->totals.entries;
            (record->value ? block->totals.entry_bytes : block->totals.tombstone_bytes) += record->bytes();
            if (all.size() - rest.size() >= block_bytes_ && rest.size() >= block_bytes_) break;
        }
        block->records = to_bytes(all.first(all.size() - rest.size()));
        BytesView kept = block->records;
        block->first_key = take_record(kept).value_or(Record{}).key;
        return block;
    }
    void adopt(const SharedBlock& block) {
        map_.blocks_.push_back(block);
        map_.totals_.entries += block->totals.entries;
        map_.totals_.entry_bytes += block->totals.entry_bytes;
        map_.totals_.tombstone_bytes += block->totals.tombstone_bytes;
    }

    WriterMap map_;
    const std::size_t block_bytes_;
    Bytes pending_;
};

// Walks through the records of blocks.
class WriterMap::Cursor {
public:
    explicit Cursor(std::span<const SharedBlock> blocks) : blocks_(blocks) { advance(); }

    explicit operator bool() const { return !record_.key.empty(); }
    const Record& operator*() const { return record_; }
    const Record* operator->() const { return &record_; }
    void advance() {
        if (rest_.empty() && !blocks_.empty()) {
            rest_ = blocks_.front()->records;
            blocks_ = blocks_.subspan(1);
        }
        record_ = take_record(rest_).value_or(Record{});
    }
    void skip_block() {
        rest_ = {};
        advance();
    }

private:
    std::span<const SharedBlock> blocks_;
    BytesView rest_;
    Record record_;
};

WriterMap WriterMap::with(BytesView records, std::uint64_t version) const {
    Builder builder(*this, floor_, version);
    auto fresh = take_record(records);
    for (std::size_t i = 0; i < blocks_.size(); ++i) {
        const auto is_in_block = [&](std::string_view key) {
            return i + 1 == blocks_.size() || key < blocks_[i + 1]->first_key;
        };
        if (!fresh || !is_in_block(fresh->key)) {
            builder.add(blocks_[i]);
            continue;
        }
        Cursor old{std::span(blocks_).subspan(i, 1)};
        for (; fresh && is_in_block(fresh->key); fresh = take_record(records)) {
            for (; old && old->key < fresh->key; old.advance()) builder.add(*old);
            if (old && old->key == fresh->key) old.advance();
            builder.add(*fresh);
        }
        for (; old; old.advance()) builder.add(*old);
    }
    for (; fresh; fresh = take_record(records)) builder.add(*fresh);
    WriterMap map = builder.finish();
    // No clock decides this. A replica that has missed so many erasures gets a snapshot instead.
    while (map.tombstone_bytes() > std::max(tombstone_bytes_min, map.bytes() / 8))
        map = map.without_older_tombstones();
    return map;
}

WriterMap WriterMap::without_older_tombstones() const {
    std::vector<std::uint64_t> versions;
    for (Cursor record(blocks_); record; record.advance()) {
        if (!record->value) versions.push_back(record->version);
    }
    const auto middle = versions.begin() + std::ssize(versions) / 2;
    std::nth_element(versions.begin(), middle, versions.end());
    Builder builder(*this, std::max(floor_, *middle), version_);
    for (Cursor record(blocks_); record; record.advance()) {
        if (record->value || record->version > *middle) builder.add(*record);
    }
    return builder.finish();
}

std::optional<std::string_view> WriterMap::find(std::string_view key) const {
    std::optional<std::string_view> found;
    visit_from(key, [&](std::string_view first, std::string_view value) {
        if (first == key) found = value;
        return false;
    });
    return found;
}

WriterMap::Cursor WriterMap::seek(std::string_view first) const {
    auto block = std::ranges::upper_bound(blocks_, first, {}, &Block::first_key);
    if (block != blocks_.begin()) --block;
    const auto skipped = static_cast<std::size_t>(block - blocks_.begin());
    Cursor cursor{std::span(blocks_).subspan(skipped)};
    while (cursor && cursor->key < first) cursor.advance();
    return cursor;
}

void WriterMap::visit_from(std::string_view first,
                           FunctionRef<bool(std::string_view, std::string_view)> visit) const {
    for (Cursor cursor = seek(first); cursor; cursor.advance()) {
        const Record& record = *cursor;
        if (record.value && !visit(record.key, *record.value)) return;
    }
}

void WriterMap::visit_changes_since(const WriterMap& earlier, OnChange on_change) const {
    visit_changes_from({}, earlier, [&](std::string_view key, std::optional<std::string_view> value) {
        on_change(key, value);
        return true;
    });
}

void WriterMap::visit_changes_from(
    std::string_view first, const WriterMap& earlier,
    FunctionRef<bool(std::string_view, std::optional<std::string_view>)> visit) const {
    Cursor before = earlier.seek(first);
    Cursor after = seek(first);
    while (before || after) {
        if (before->key.data() == after->key.data()) {  // the maps share this block
            before.skip_block();
            after.skip_block();
            continue;
        }
        const std::string_view key =
            !after || (before && before->key < after->key) ? before->key : after->key;
        const auto take_value = [&](Cursor& cursor) {
            std::optional<std::string_view> value;
            if (cursor->key != key) return value;
            value = cursor->value;
            cursor.advance();
            return value;
        };
        if (const auto value = take_value(after); value != take_value(before) && !visit(key, value)) return;
    }
}

void WriterMap::append_since(std::uint64_t version, std::size_t bytes_max, Bytes& out) const {
    const bool is_whole = version == 0 || version < floor_;
    if (!is_whole && version >= version_) return append_section(head(), out);
    Bytes records;
    for (const SharedBlock& block : blocks_) {
        if (is_whole) {
            append(records, block->records);
        } else if (block->newest > version) {
            for (Cursor record(std::span(&block, 1)); record; record.advance()) {
                if (record->version > version) append_record(*record, records);
            }
        }
        if (records.size() > bytes_max) return append_section(head(), out);
    }
    Section section = head();
    section.kind = is_whole ? Section::snapshot : Section::delta;
    section.base = is_whole ? floor_ : version;
    section.records = records;
    append_section(section, out);
}

std::size_t View::entries() const {
    std::size_t sum = 0;
    for (const auto& map : maps) sum += map->entries();
    return sum;
}

std::size_t View::stored_bytes() const {
    std::size_t sum = 0;
    for (const auto& map : maps) sum += map->bytes() + map->tombstone_bytes();
    return sum;
}

const WriterMap* View::find(std::string_view writer) const {
    const auto found = std::ranges::lower_bound(maps, writer, {}, &WriterMap::writer);
    return found != maps.end() && (*found)->writer() == writer ? found->get() : nullptr;
}

void View::visit_changes_since(
    const View& earlier,
    FunctionRef<void(const std::string&, const WriterMap&, const WriterMap&)> visit) const {
    const WriterMap none;
    auto old = earlier.maps.begin();
    for (const SharedMap& map : maps) {
        for (; old != earlier.maps.end() && *old != map && (*old)->writer() < map->writer(); ++old)
            visit((*old)->writer(), **old, none);
        const bool was_there =
            old != earlier.maps.end() && (*old == map || (*old)->writer() == map->writer());
        const WriterMap& before = was_there ? **old++ : none;
        if (&before != map.get()) visit(map->writer(), before, *map);
    }
    for (; old != earlier.maps.end(); ++old) visit((*old)->writer(), **old, none);
}

}  // namespace memberlist::tables
