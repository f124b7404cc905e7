// SharedMembers: the members of a Serf cluster, as a list that the node shares with its callers.
//
//   for (const serf::Member& member : node.shared_members()) { ... }
#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "serf/member.hpp"

namespace memberlist::serf {

// The result of Serf::shared_members(), sorted by name. The list never changes, is cheap to copy,
// may be read by any thread, and may outlive its node. Its iterators and references are valid as
// long as the list, or a copy of it, exists.
class SharedMembers {
    using List = std::vector<std::shared_ptr<const Member>>;

public:
    // A forward iterator.
    class Iterator {
    public:
        using iterator_category = std::forward_iterator_tag;  ///< For the standard library.
        using value_type = Member;                            ///< A member.
        using difference_type = std::ptrdiff_t;               ///< A distance between iterators.
        using pointer = const Member*;                        ///< What operator-> returns.
        using reference = const Member&;                      ///< What operator* returns.

        Iterator() = default;  ///< Singular: may only be assigned to.
        // Returns the member. Not allowed at the end.
        reference operator*() const { return **position_; }
        pointer operator->() const { return position_->get(); }  ///< As operator*.
        // Advances to the next member. Not allowed at the end.
        Iterator& operator++() {
            ++position_;
            return *this;
        }
        // Advances and returns the previous position.
        Iterator operator++(int) { return Iterator(position_++); }
        friend bool operator==(const Iterator&, const Iterator&) = default;

    private:
        friend class SharedMembers;
        explicit Iterator(const List::value_type* position) : position_(position) {}

        const List::value_type* position_ = nullptr;
    };

    SharedMembers() = default;  ///< Empty.

    // The first member by name.
    Iterator begin() const { return list_ ? Iterator(list_->data()) : Iterator(); }
    // Past the last member.
    Iterator end() const { return list_ ? Iterator(list_->data() + list_->size()) : Iterator(); }
    // The number of members, including left and failed ones.
    std::size_t size() const { return list_ ? list_->size() : 0; }
    // Whether there are none. A list from a node has at least that node.
    bool empty() const { return size() == 0; }

private:
    friend class Serf;
    explicit SharedMembers(std::shared_ptr<const List> list) : list_(std::move(list)) {}

    std::shared_ptr<const List> list_;
};

}  // namespace memberlist::serf
