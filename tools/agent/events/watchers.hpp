// Watchers: the functions to call when a stream has something new. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <utility>

namespace memberlist::agent {

class Watchers {
public:
    // Replaces the function of `owner`. Null removes it, and waits if it is running.
    void set(const void* owner, std::function<void()> on_news) {
        const std::lock_guard lock(mutex_);
        all_.erase(owner);
        if (on_news) all_.emplace(owner, std::move(on_news));
    }
    void notify() {
        const std::lock_guard lock(mutex_);
        for (const auto& watcher : all_) watcher.second();
    }

private:
    std::mutex mutex_;
    std::map<const void*, std::function<void()>> all_;
};

}  // namespace memberlist::agent
