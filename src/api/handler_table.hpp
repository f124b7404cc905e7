// HandlerTable: the application's handlers, by topic. Thread-safe.
//
// Handlers are destroyed after the lock is released, because their destructors may call the node.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "api/tables/table_topics.hpp"
#include "base/fork.hpp"

namespace memberlist::api {

template <class Handler>
class HandlerTable {
public:
    // A null handler unregisters the topic.
    void set(std::string topic, Handler handler) {
        Kept kept = handler ? std::make_shared<const Handler>(std::move(handler)) : nullptr;
        typename Table::node_type removed;
        const std::lock_guard lock(mutex_);
        if (is_over_) return;
        if (kept != nullptr) {
            kept.swap(handlers_[std::move(topic)]);
        } else {
            removed = handlers_.extract(topic);
        }
    }

    // Removes all handlers. Later calls of set() are ignored.
    void forget_all() {
        Table forgotten;
        const std::lock_guard lock(mutex_);
        forgotten.swap(handlers_);
        is_over_ = true;
    }

    // Returns the topic's handler. Without one, it returns the catch-all handler, which is
    // registered for the empty topic, unless the topic belongs to a table. Null if there is no such
    // handler.
    std::shared_ptr<const Handler> find(std::string_view topic) const {
        const std::lock_guard lock(mutex_);
        for (const std::string_view wanted : {topic, std::string_view()}) {
            const auto handler = handlers_.find(wanted);
            if (handler != handlers_.end()) return handler->second;
            if (is_of_table(topic)) break;
        }
        return nullptr;
    }

private:
    using Kept = std::shared_ptr<const Handler>;
    using Table = std::map<std::string, Kept, std::less<>>;

    mutable Mutex mutex_;
    Table handlers_;
    bool is_over_ = false;
};

}  // namespace memberlist::api
