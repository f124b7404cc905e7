#include "api/view/member_tree.hpp"

#include <algorithm>
#include <utility>

#include "api/view/owner_score.hpp"
#include "base/assert.hpp"

namespace memberlist::api {

namespace {

bool is_before(const MemberTree::Entry& entry, std::string_view name) { return entry.name() < name; }

template <class Entries>
auto lower_bound(Entries& entries, std::string_view name) {
    return std::lower_bound(entries.begin(), entries.end(), name, is_before);
}

// Reserves room for one more entry. Chunks are numerous and long-lived, so they grow by small steps
// and keep little spare capacity.
void make_room(std::vector<MemberTree::Entry>& entries) {
    constexpr std::size_t step_max = 16;
    if (entries.size() == entries.capacity())
        entries.reserve(entries.size() + std::clamp<std::size_t>(entries.size(), 1, step_max));
}

}  // namespace

// The last chunk whose first name is not above `name`, or chunk 0.
std::size_t MemberTree::chunk_of(std::string_view name) const {
    const auto after = std::upper_bound(
        chunks_.begin(), chunks_.end(), name,
        [](std::string_view a, const auto& chunk) { return a < chunk->entries.front().name(); });
    return after == chunks_.begin() ? 0 : static_cast<std::size_t>(after - chunks_.begin()) - 1;
}

std::vector<MemberTree::Entry>& MemberTree::own_entries(std::size_t chunk, std::uint64_t edition) {
    auto& held = chunks_[chunk];
    if (held->edition != edition) held = std::make_shared<Chunk>(edition, held->entries);
    // Only readers create a chunk's Nodes, and this chunk was created after the tree was last
    // shared with a reader.
    MEMBERLIST_ASSERT(held->nodes.load() == nullptr);
    return held->entries;
}

const MemberTree::Entry* MemberTree::find(std::string_view name) const {
    if (chunks_.empty()) return nullptr;
    const auto& entries = chunks_[chunk_of(name)]->entries;
    const auto entry = lower_bound(entries, name);
    return entry != entries.end() && entry->name() == name ? &*entry : nullptr;
}

std::optional<MemberTree::Entry> MemberTree::put(core::CompactNode node, std::uint64_t edition) {
    const std::uint64_t name_hash = fnv1a(node.name());
    Entry entry{std::move(node), name_hash};
    // A name that sorts after a full last chunk starts a new chunk instead of splitting that one.
    // Members that arrive in order thus fill each chunk completely.
    const bool is_behind_a_full_chunk = !chunks_.empty() && chunk_size(chunks() - 1) == chunk_max &&
                                        is_before(chunks_.back()->entries.back(), entry.name());
    if (chunks_.empty() || is_behind_a_full_chunk) {
        chunks_.push_back(std::make_shared<Chunk>(edition, std::vector{entry}));
        count(entry);
        return std::nullopt;
    }
    std::size_t chunk = chunk_of(entry.name());
    if (chunk_size(chunk) == chunk_max) {
        split(chunk, edition);
        chunk = chunk_of(entry.name());
    }
    auto& entries = own_entries(chunk, edition);
    const auto place = lower_bound(entries, entry.name());
    if (place != entries.end() && place->name() == entry.name()) {
        count(entry);
        discount(*place);
        return std::exchange(*place, std::move(entry));
    }
    const auto index = place - entries.begin();
    make_room(entries);
    count(*entries.insert(entries.begin() + index, std::move(entry)));
    return std::nullopt;
}

std::optional<MemberTree::Entry> MemberTree::remove(std::string_view name, std::uint64_t edition) {
    if (find(name) == nullptr) return std::nullopt;
    const std::size_t chunk = chunk_of(name);
    auto& entries = own_entries(chunk, edition);
    const auto place = lower_bound(entries, name);
    Entry removed = std::move(*place);
    entries.erase(place);
    discount(removed);
    if (entries.empty()) {
        chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(chunk));
    } else if (!merge_with_next(chunk, edition) && chunk > 0) {
        merge_with_next(chunk - 1, edition);
    }
    return removed;
}

void MemberTree::count(const Entry& entry) {
    ++size_;
    if (entry.state == NodeState::suspect) ++suspects_;
    if (entry.is_unreachable) ++unreachable_;
}

void MemberTree::discount(const Entry& entry) {
    --size_;
    if (entry.state == NodeState::suspect) --suspects_;
    if (entry.is_unreachable) --unreachable_;
}

void MemberTree::split(std::size_t chunk, std::uint64_t edition) {
    auto& lower = own_entries(chunk, edition);
    const auto middle = lower.begin() + static_cast<std::ptrdiff_t>(lower.size() / 2);
    auto upper = std::make_shared<Chunk>(edition, std::vector<Entry>(middle, lower.end()));
    chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(chunk) + 1, std::move(upper));
    lower.erase(middle, lower.end());
    lower.shrink_to_fit();
}

bool MemberTree::merge_with_next(std::size_t chunk, std::uint64_t edition) {
    const std::size_t next = chunk + 1;
    if (next == chunks_.size() || chunk_size(chunk) + chunk_size(next) > chunk_max / 2) return false;
    auto& entries = own_entries(chunk, edition);
    const auto& others = chunks_[next]->entries;
    entries.insert(entries.end(), others.begin(), others.end());
    chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(next));
    return true;
}

// Threads that get here at the same time each create the Nodes, and all use the Nodes of the first
// thread to finish. No thread waits for another, so the child of a fork() cannot hang here.
const MemberTree::Nodes& MemberTree::Chunk::create_nodes() {
    auto ours = std::make_unique<Nodes>();
    ours->reserve(entries.size());
    for (const Entry& entry : entries) ours->push_back(entry.to_node());
    const Nodes* first = nullptr;
    return nodes.compare_exchange_strong(first, ours.get()) ? *ours.release() : *first;
}

}  // namespace memberlist::api
