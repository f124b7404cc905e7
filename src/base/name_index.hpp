// NameIndex: finds the entries of a table by name, without keeping the names.
//
// Open addressing with linear probing. Each place takes 8 bytes, and at most three quarters of the
// places are used, so an entry costs about a fifth of what it does in a std::unordered_map. The
// hash has a secret key, so nobody can choose names that collide. Not thread-safe.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <new>
#include <optional>
#include <string_view>
#include <vector>

#include "base/keyed_hash.hpp"
#include "os/compiler.hpp"

namespace memberlist {

// A name with its hash, which is valid for all indexes with the same key. Callers keep the hash
// because computing it takes longer than the look-up.
struct HashedName {
    std::string_view text;
    std::uint32_t hash;
};

class NameIndex {
public:
    explicit NameIndex(const HashKey& key) : hash_(key) {}

    HashedName hashed(std::string_view name) const { return {name, static_cast<std::uint32_t>(hash_(name))}; }

    // Speeds up a search that follows a little later. Inlined, or GCC removes the call as useless.
    [[gnu::always_inline]] void prefetch(std::uint32_t name_hash) const {
        if (size_ > 0) MEMBERLIST_PREFETCH(&places_[home(name_hash)]);
    }

    // Returns the entry with this name, if any. `name_of` returns the name of a given entry.
    template <class NameOf>
    [[gnu::always_inline]] std::optional<std::uint32_t> find(const HashedName& name,
                                                             const NameOf& name_of) const {
        if (size_ == 0) return std::nullopt;
        for (std::size_t at = home(name.hash); places_[at].entry != none; at = next(at)) {
            if (places_[at].hash == name.hash && name_of(places_[at].entry) == name.text)
                return places_[at].entry;
        }
        return std::nullopt;
    }
    template <class NameOf>
    std::optional<std::uint32_t> find(std::string_view name, const NameOf& name_of) const {
        return size_ == 0 ? std::nullopt : find(hashed(name), name_of);
    }

    // Makes room for this many entries, so that inserting them cannot fail. Takes a few nanoseconds
    // for each entry that is there.
    void reserve(std::size_t entries) {
        constexpr std::size_t smallest = 16;
        if (entries * 4 > places_.size() * 3) resize(std::bit_ceil(std::max(smallest, entries * 4 / 3 + 1)));
    }
    // The name must not be in the index yet, and reserve() must have made room for it.
    void insert(const HashedName& name, std::uint32_t entry) {
        put({name.hash, entry});
        ++size_;
    }
    void insert(std::string_view name, std::uint32_t entry) { insert(hashed(name), entry); }
    // The entry must exist.
    void erase(std::string_view name, std::uint32_t entry) { erase(hashed(name).hash, entry); }
    void erase(std::uint32_t name_hash, std::uint32_t entry) {
        std::size_t hole = home(name_hash);
        while (places_[hole].entry != entry) hole = next(hole);
        // Close the hole: each later entry moves into it, unless that would put the entry before
        // the position at which its hash starts the search.
        for (std::size_t at = next(hole); places_[at].entry != none; at = next(at)) {
            if (distance(home(places_[at].hash), at) < distance(hole, at)) continue;
            places_[hole] = places_[at];
            hole = at;
        }
        places_[hole].entry = none;
        --size_;
    }
    // Shrinks the table after a burst of entries. If there is no memory for that, the next call
    // tries again.
    void shrink() {
        constexpr std::size_t kept = 16'384;
        constexpr std::size_t spare = 8;
        if (places_.size() <= kept || size_ * spare > places_.size()) return;
        try {
            resize(std::bit_ceil(std::max(kept, size_ * 2)));
        } catch (const std::bad_alloc&) {
        }
    }

    std::size_t size() const { return size_; }
    std::size_t places() const { return places_.size(); }
    // How many positions of the hash table the slowest search for an entry examines.
    std::size_t longest_search() const {
        std::size_t longest = 0;
        for (std::size_t at = 0; at < places_.size(); ++at) {
            if (places_[at].entry != none)
                longest = std::max(longest, 1 + distance(home(places_[at].hash), at));
        }
        return longest;
    }

private:
    static constexpr std::uint32_t none = 0xffffffff;
    struct Place {
        std::uint32_t hash = 0;
        std::uint32_t entry = none;
    };

    std::size_t home(std::uint32_t hash) const { return hash & (places_.size() - 1); }
    std::size_t next(std::size_t at) const { return (at + 1) & (places_.size() - 1); }
    std::size_t distance(std::size_t from, std::size_t to) const {
        return (to - from) & (places_.size() - 1);
    }

    void put(const Place& place) {
        std::size_t at = home(place.hash);
        while (places_[at].entry != none) at = next(at);
        places_[at] = place;
    }
    void resize(std::size_t places) {
        std::vector<Place> old(places);
        old.swap(places_);
        for (const Place& place : old) {
            if (place.entry != none) put(place);
        }
    }

    KeyedHash hash_;
    std::vector<Place> places_;  // its size is a power of two
    std::size_t size_ = 0;
};

}  // namespace memberlist
