// RecentIntents: keeps the last join or leave intent about each node that is not a member yet.
// Serf's intents and memberlist's own messages travel separately, so an intent may arrive before
// memberlist reports the node. Bounded and not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "memberlist/time.hpp"
#include "serf/core/config.hpp"

namespace memberlist::serf {

struct RecentIntent {
    bool is_leave = false;
    LamportTime time = 0;
    TimePoint received{};
};

class RecentIntents {
public:
    // Keeps `intent` and returns true if it is the first intent about the node, or later than the
    // one we have.
    bool add(std::string_view node, const RecentIntent& intent) {
        const auto known = intents_.find(node);
        if (known == intents_.end()) {
            if (intents_.size() >= CoreLimits::recent_intents) return false;
            intents_.emplace(node, intent);
            return true;
        }
        if (intent.time <= known->second.time) return false;
        known->second = intent;
        return true;
    }
    std::optional<RecentIntent> take(std::string_view node) {
        const auto known = intents_.find(node);
        if (known == intents_.end()) return std::nullopt;
        const RecentIntent intent = known->second;
        intents_.erase(known);
        return intent;
    }
    void forget_older_than(TimePoint time) {
        std::erase_if(intents_, [&](const auto& entry) { return entry.second.received < time; });
    }
    std::size_t size() const { return intents_.size(); }

private:
    std::map<std::string, RecentIntent, std::less<>> intents_;
};

}  // namespace memberlist::serf
