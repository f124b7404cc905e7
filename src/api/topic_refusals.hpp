// TopicRefusals: which members have lately refused requests on a topic for lack of a handler, so
// that request_owner() need not ask them in each call. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "memberlist/time.hpp"

namespace memberlist::api {

class TopicRefusals {
public:
    // A member that registers its handler gets its keys after this time at the latest.
    static constexpr Duration lifetime = std::chrono::seconds(1);

    void add(TimePoint now, const std::string& topic, const std::string& member) {
        if (now >= next_sweep_) sweep(now);
        ends_[topic][member] = now + lifetime;
    }

    bool contains(TimePoint now, std::string_view topic, std::string_view member) const {
        const auto of_topic = ends_.find(topic);
        if (of_topic == ends_.end()) return false;
        const auto found = of_topic->second.find(member);
        return found != of_topic->second.end() && now < found->second;
    }

private:
    using ByMember = std::map<std::string, TimePoint, std::less<>>;

    void sweep(TimePoint now) {
        for (auto& [topic, members] : ends_)
            std::erase_if(members, [&](const auto& entry) { return now >= entry.second; });
        std::erase_if(ends_, [](const auto& entry) { return entry.second.empty(); });
        next_sweep_ = now + lifetime;
    }

    std::map<std::string, ByMember, std::less<>> ends_;
    TimePoint next_sweep_ = TimePoint::min();
};

}  // namespace memberlist::api
