#include "memberlist/members.hpp"

#include "api/view/member_tree.hpp"

namespace memberlist {

Members::Members() : Members(std::make_shared<api::MemberTree>(), 0) {}
Members::Members(const Members& other) noexcept : Members(other.tree_, other.sequence_) {}
Members::Members(std::shared_ptr<const api::MemberTree> tree, std::uint64_t sequence)
    : tree_(std::move(tree)), sequence_(sequence) {
    tree_->kept_nodes().add_holder();
}

Members& Members::operator=(const Members& other) noexcept {
    Members copy(other);
    tree_.swap(copy.tree_);
    sequence_ = copy.sequence_;
    return *this;
}

Members::~Members() { tree_->kept_nodes().remove_holder(); }

std::size_t Members::size() const { return tree_->size(); }
std::size_t Members::suspects() const { return tree_->suspects(); }

std::optional<Node> Members::find(std::string_view name) const {
    const auto* const entry = tree_->find(name);
    return entry == nullptr ? std::nullopt : std::optional(entry->to_node());
}

Members::Iterator Members::begin() const& { return {tree_.get(), 0}; }
Members::Iterator Members::end() const& { return {tree_.get(), tree_->chunks()}; }

const Node& Members::Iterator::operator*() const {
    return tree_->kept_nodes().node_of(tree_->at(chunk_, index_));
}

Node Members::CopyingIterator::operator*() const { return tree_->at(chunk_, index_).to_node(); }

Members::Iterator& Members::Iterator::operator++() {
    if (++index_ == tree_->chunk_size(chunk_)) {
        ++chunk_;
        index_ = 0;
    }
    return *this;
}

}  // namespace memberlist
