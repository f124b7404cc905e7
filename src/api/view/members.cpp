#include "memberlist/members.hpp"

#include <algorithm>

#include "api/view/member_tree.hpp"
#include "api/view/owner_score.hpp"

namespace memberlist {

namespace {

using Entries = std::span<const api::MemberTree::Entry>;

// Skips the leading members whose score is below `lowest`. Nearly all of owners()'s time is spent
// here.
Entries from_first_with_score(Entries entries, std::uint64_t of_key, std::uint64_t lowest) {
    const auto first =
        std::find_if(entries.begin(), entries.end(), [=](const api::MemberTree::Entry& member) {
            return api::owner_score(member.name_hash, of_key) >= lowest;
        });
    return {first, entries.end()};
}

}  // namespace

Members::Members() : Members(std::make_shared<api::MemberTree>(), 0) {}
Members::Members(std::shared_ptr<const api::MemberTree> tree, std::uint64_t sequence)
    : tree_(std::move(tree)), sequence_(sequence) {}
Members::Members(const Members& other) noexcept = default;
Members& Members::operator=(const Members& other) noexcept = default;
Members::~Members() = default;

std::size_t Members::size() const { return tree_->size(); }
std::size_t Members::suspects() const { return tree_->suspects(); }

std::optional<Node> Members::find(std::string_view name) const {
    const auto* const entry = tree_->find(name);
    return entry == nullptr ? std::nullopt : std::optional(entry->to_node());
}

std::optional<Node> Members::owner(std::string_view key,
                                   const std::function<bool(const Node&)>& filter) const {
    std::vector<Node> first = owners(key, 1, filter);
    return first.empty() ? std::nullopt : std::optional(std::move(first.front()));
}

std::vector<Node> Members::owners(std::string_view key, std::size_t count,
                                  const std::function<bool(const Node&)>& filter) const {
    using Scored = std::pair<std::uint64_t, const core::CompactNode*>;
    const std::uint64_t of_key = api::hash_of_key(key);
    std::vector<Scored> best;  // highest score first
    std::uint64_t lowest_wanted = 0;
    Node shown;  // reused, so that asking the filter allocates nothing
    const auto is_accepted = [&](const core::CompactNode& member) {
        member.copy_to(shown);
        return filter(shown);
    };
    const auto consider = [&](const core::CompactNode& member, std::uint64_t score) {
        const bool is_full = best.size() == count;
        if ((is_full && score == lowest_wanted) || (filter && !is_accepted(member))) return;
        if (is_full) best.pop_back();
        best.emplace(std::ranges::upper_bound(best, score, std::greater(), &Scored::first), score, &member);
        if (best.size() == count) lowest_wanted = best.back().first;
    };
    for (std::size_t chunk = 0; chunk < tree_->chunks() && count > 0; ++chunk) {
        auto rest = tree_->entries_of(chunk);
        while (!(rest = from_first_with_score(rest, of_key, lowest_wanted)).empty()) {
            consider(rest.front(), api::owner_score(rest.front().name_hash, of_key));
            rest = rest.subspan(1);
        }
    }
    std::vector<Node> nodes;
    nodes.reserve(best.size());
    for (const Scored& scored : best) nodes.push_back(scored.second->to_node());
    return nodes;
}

Members::Iterator Members::begin() const& { return {tree_.get(), 0}; }
Members::Iterator Members::end() const& { return {tree_.get(), tree_->chunks()}; }

const Node& Members::Iterator::operator*() const { return tree_->node_at(chunk_, index_); }

Node Members::CopyingIterator::operator*() const { return tree_->at(chunk_, index_).to_node(); }

Members::Iterator& Members::Iterator::operator++() {
    if (++index_ == tree_->chunk_size(chunk_)) {
        ++chunk_;
        index_ = 0;
    }
    return *this;
}

}  // namespace memberlist
