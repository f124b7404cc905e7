// Members: an immutable list of the members at one moment, from Memberlist::snapshot().
//
// Calling snapshot() or copying the list copies one pointer, however many members there are;
// snapshot() also takes a lock. The list never changes, although the node keeps updating its own.
// Thread-safe, as immutable values are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "memberlist/export.hpp"
#include "memberlist/node.hpp"

namespace memberlist {

namespace api {
class MemberTree;
class MemberView;
}  // namespace api

// The members at one moment.
class MEMBERLIST_API Members {
public:
    // A forward iterator. Members are sorted by name, compared byte by byte. Iterators, and the
    // references and pointers that they return, are valid as long as their list, or a copy of that
    // list, exists. Members are stored in a compact form, so the first loop over a list creates
    // their Node objects. Later snapshots share these objects, which take about 250 bytes per
    // member until the members change. To go through a large list once, use copies().
    class MEMBERLIST_API Iterator {
    public:
        // A temporary copy of a member, valid until the end of the expression; see CopyingIterator.
        struct Pointer {
            Node node;                                        ///< The member.
            const Node* operator->() const { return &node; }  ///< A pointer to it.
        };
        using iterator_concept = std::forward_iterator_tag;   ///< For the standard library.
        using iterator_category = std::forward_iterator_tag;  ///< For algorithms before C++20.
        using value_type = Node;                              ///< A member.
        using difference_type = std::ptrdiff_t;               ///< A distance between iterators.
        using pointer = const Node*;                          ///< What operator-> returns.
        using reference = const Node&;                        ///< What operator* returns.

        Iterator() = default;  ///< Singular: may only be assigned to.
        // Returns the member. Not allowed at the end.
        reference operator*() const;
        pointer operator->() const { return &**this; }  ///< As operator*.
        // Advances to the next member. Not allowed at the end.
        Iterator& operator++();
        // Advances and returns the previous position.
        Iterator operator++(int) {
            Iterator before = *this;
            ++*this;
            return before;
        }
        friend bool operator==(const Iterator&, const Iterator&) = default;

    private:
        friend class Members;
        Iterator(const api::MemberTree* tree, std::size_t chunk) : tree_(tree), chunk_(chunk) {}

        const api::MemberTree* tree_ = nullptr;
        std::size_t chunk_ = 0;
        std::size_t index_ = 0;  // within its chunk
    };

    // An Iterator that returns a new Node on each access, so that the list need not store Node
    // objects. The Node is a temporary: keep a copy of it, not a reference to one of its fields.
    class MEMBERLIST_API CopyingIterator : public Iterator {
    public:
        using iterator_category = std::input_iterator_tag;  ///< For algorithms before C++20.
        using pointer = Pointer;                            ///< What operator-> returns.
        using reference = Node;                             ///< What operator* returns.

        /// Singular: may only be assigned to.
        CopyingIterator() = default;
        CopyingIterator(const Iterator& at) : Iterator(at) {}  ///< Starts at the position of `at`.
        // Returns a copy of the member. Not allowed at the end.
        reference operator*() const;
        pointer operator->() const { return {**this}; }  ///< As operator*.
        // Advances to the next member. Not allowed at the end.
        CopyingIterator& operator++() {
            Iterator::operator++();
            return *this;
        }
        // Advances and returns the previous position.
        CopyingIterator operator++(int) { return Iterator::operator++(0); }
    };
    class Copies;

    // Creates an empty list.
    Members();
    // Copies in constant time. A move copies, too, so a moved-from list stays valid.
    Members(const Members& other) noexcept;
    // Copies in constant time.
    Members& operator=(const Members& other) noexcept;
    ~Members();

    // Number of members, alive or suspect, including ourselves unless we left. Go: NumMembers.
    std::size_t size() const;
    /// Whether the list is empty, which is possible after Memberlist::leave().
    bool empty() const { return size() == 0; }
    // Number of suspected members.
    std::size_t suspects() const;

    // Finds a member by name in O(log size). Returns nullopt if there is none, or if it failed or
    // left.
    std::optional<Node> find(std::string_view name) const;

    // Returns the member that owns `key`, among those that `filter` accepts (null: all); nullopt if
    // there is none. All nodes with the same members get the same owner, and when a member comes or
    // goes, only its own keys move. Takes O(size); `filter` is not asked about every member. This
    // is rendezvous hashing, and docs/internals/topics.md specifies it for other languages.
    std::optional<Node> owner(std::string_view key,
                              const std::function<bool(const Node&)>& filter = nullptr) const;
    // Returns `count` members for the replicas of `key`, or all if there are fewer. The first is
    // owner(), and each next one would be the owner without those before it.
    std::vector<Node> owners(std::string_view key, std::size_t count,
                             const std::function<bool(const Node&)>& filter = nullptr) const;

    Iterator begin() const&;  ///< The first member by name.
    Iterator end() const&;    ///< Past the last member.
    // The first member of a temporary list. The iterator returns copies, because a reference into a
    // temporary list would dangle.
    CopyingIterator begin() const&& { return begin(); }
    // Past the last member of a temporary list.
    CopyingIterator end() const&& { return end(); }

    // Returns the same members for a loop that needs memory for only one Node at a time:
    // `for (const Node& member : node.snapshot().copies())`.
    Copies copies() const;

    // Number of the last event (EventRecord) that this list reflects. Events with higher numbers
    // happened after it.
    std::uint64_t sequence() const { return sequence_; }

private:
    friend class api::MemberView;
    Members(std::shared_ptr<const api::MemberTree> tree, std::uint64_t sequence);

    std::shared_ptr<const api::MemberTree> tree_;
    std::uint64_t sequence_ = 0;
};

// The range that Members::copies() returns. It holds a copy of the list.
class Members::Copies {
public:
    explicit Copies(const Members& members) : members_(members) {}  ///< As Members::copies().

    CopyingIterator begin() const { return members_.begin(); }  ///< The first member by name.
    CopyingIterator end() const { return members_.end(); }      ///< Past the last member.

private:
    Members members_;
};

inline Members::Copies Members::copies() const { return Copies(*this); }

}  // namespace memberlist
