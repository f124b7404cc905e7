// ViewTracker: finds the changes in one node's member table, by comparing the table with a copy
// from the previous call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/function_ref.hpp"
#include "core/state/member_table.hpp"

namespace memberlist::sim {

struct Known {
    NodeState state = NodeState::dead;
    std::uint32_t incarnation = 0;
    SocketAddress address;
    TimePoint since{};  ///< When `state` last changed, on the clock of the table's owner.
    friend bool operator==(const Known&, const Known&) = default;
};

// A change in the record that the node `observer` keeps of the member `subject`. `before` or
// `after` is absent if the member was not in the observer's table then.
struct ViewChange {
    std::string_view observer;
    std::string_view subject;
    std::optional<Known> before;
    std::optional<Known> after;
    bool observer_has_left = false;
};

class ViewTracker {
public:
    // Reports all changes since the last call, including members that were added or forgotten.
    void update(const core::MemberTable& members,
                FunctionRef<void(std::string_view subject, const std::optional<Known>& before,
                                 const std::optional<Known>& after)>
                    on_change) {
        ++round_;
        for (const core::MemberId id : members.all()) {
            const core::Member& member = members[id];
            const Known now{member.state, member.incarnation, member.address(), member.state_changed};
            const auto [entry, is_new] = entries_.try_emplace(std::string(member.name()));
            const std::optional<Known> before = is_new ? std::nullopt : std::optional(entry->second.known);
            entry->second = {now, round_};
            if (before != now) on_change(entry->first, before, now);
        }
        if (entries_.size() == members.size()) return;
        forgotten_.clear();
        for (const auto& [name, entry] : entries_) {
            if (entry.round != round_) forgotten_.push_back(name);
        }
        for (const std::string& name : forgotten_) {
            on_change(name, entries_.at(name).known, std::nullopt);
            entries_.erase(name);
        }
    }

private:
    struct Entry {
        Known known;
        std::uint64_t round = 0;
    };
    std::unordered_map<std::string, Entry> entries_;
    std::vector<std::string> forgotten_;  // scratch list of update(), kept to reuse its memory
    std::uint64_t round_ = 0;
};

}  // namespace memberlist::sim
