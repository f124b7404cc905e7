// The entries that one member of the cache holds.
//
// A key may move to another member, be overwritten there, and move back. So an entry counts only if
// this node has owned its key ever since it was written. Reads check that, and a timer frees the
// entries that no longer count.
//
// Not thread-safe: the node's callbacks call it, and they all run on the node's thread.
#pragma once

#include <memberlist/memberlist.hpp>

#include <algorithm>
#include <map>
#include <set>

class Shard : public std::enable_shared_from_this<Shard> {
public:
    // The metadata of the members that have a shard. Others, such as agents, own no keys.
    static constexpr std::string_view mark = "cache";
    static bool has_shard(const memberlist::Node& member) { return memberlist::as_text(member.meta) == mark; }

    void put(memberlist::Memberlist& node, const std::string& key, const std::string& value) {
        notice_absence(node);
        // The caller may not have heard of the key's new owner yet, which gets the later writes.
        if (owns(node.snapshot(), key)) entries_[key] = {.value = value, .next_change = next_change_};
    }

    // Returns an empty string if the key has no value.
    std::string get(memberlist::Memberlist& node, const std::string& key) {
        notice_absence(node);
        const auto entry = entries_.find(key);
        return entry == entries_.end() || has_moved(key, entry->second) ? "" : entry->second.value;
    }

    void on_event(memberlist::Memberlist& node, const memberlist::Event& event) {
        if (name_.empty()) start(node);
        const auto* gone = std::get_if<memberlist::NodeLeft>(&event);
        if (gone && !gone->graceful && has_shard(gone->node)) failed_.insert(gone->node.name);
        const auto* joined = std::get_if<memberlist::NodeJoined>(&event);
        if (joined && has_shard(joined->node)) {
            // A member that we took for failed may have been cut off, and have served any key.
            const bool has_returned = failed_.erase(joined->node.name) > 0;
            add_change(has_returned ? memberlist::Members() : node.snapshot());
        }
    }

    // The number of entries in memory, including those that wait to be freed.
    std::size_t size() const { return entries_.size(); }

private:
    struct Entry {
        std::string value;
        std::uint64_t next_change = 0;  // the number of the first change after the write
    };

    bool owns(const memberlist::Members& members, const std::string& key) const {
        const std::optional<memberlist::Node> owner = members.owner(key, has_shard);
        return owner && owner->name == name_;
    }

    bool has_moved(const std::string& key, const Entry& entry) const {
        return std::any_of(changes_.lower_bound(entry.next_change), changes_.end(),
                           [&](const auto& change) { return !owns(change.second, key); });
    }

    void add_change(const memberlist::Members& members) {
        if (!entries_.empty()) changes_[next_change_++] = members;
    }

    // No event tells a node that the others have taken it for failed, and have served its keys. But
    // it raises its incarnation to object, unless it stood still for so long that they forgot it.
    void notice_absence(memberlist::Memberlist& node) {
        const std::uint32_t incarnation = node.local_node().incarnation;
        const bool has_stood_still = node.now() - last_active_ > std::chrono::seconds(10);
        if (incarnation != incarnation_ || has_stood_still) add_change(memberlist::Members());
        incarnation_ = incarnation;
        last_active_ = node.now();
    }

    void start(memberlist::Memberlist& node) {
        name_ = node.local_node().name;
        last_active_ = node.now();
        tick(node);
    }

    void tick(memberlist::Memberlist& node) {
        notice_absence(node);
        if (!changes_.empty()) sweep_slice();
        const std::chrono::milliseconds pause(changes_.empty() ? 1000 : 1);
        node.start_timer(pause, [shard = shared_from_this(), node](std::error_code error) mutable {
            if (!error) shard->tick(node);
        });
    }

    // Checks only a few entries, because the node answers no pings meanwhile.
    void sweep_slice() {
        if (!sweep_) sweep_ = Sweep{.next_key = "", .next_change = next_change_};
        auto entry = entries_.lower_bound(sweep_->next_key);
        for (int count = 0; count < 100 && entry != entries_.end(); ++count)
            entry = has_moved(entry->first, entry->second) ? entries_.erase(entry) : std::next(entry);
        if (entry != entries_.end()) {
            sweep_->next_key = entry->first;
            return;
        }
        // Each entry has now been checked against the changes from before this sweep.
        changes_.erase(changes_.begin(), changes_.lower_bound(sweep_->next_change));
        sweep_.reset();
    }

    struct Sweep {
        std::string next_key;
        std::uint64_t next_change = 0;  // the number of the first change after the sweep began
    };

    std::string name_;  // empty until the first event, which precedes all requests
    std::map<std::string, Entry> entries_;
    // The members after each change that may have taken keys from this node, by the number of the
    // change. An empty list takes all keys.
    std::map<std::uint64_t, memberlist::Members> changes_;
    std::uint64_t next_change_ = 0;
    std::optional<Sweep> sweep_;
    std::set<std::string> failed_;  // the members that have failed, and have not returned
    std::uint32_t incarnation_ = 0;
    memberlist::TimePoint last_active_;
};
