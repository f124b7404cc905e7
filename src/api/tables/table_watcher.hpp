// TableWatcher: one handler of Table::watch(). Any thread may end the watch, even while the
// engine's thread is calling the handler. TableWatchers decides which changes the handler is told,
// and when.
#pragma once

#include <atomic>
#include <thread>

#include "base/fork.hpp"
#include "memberlist/table.hpp"

namespace memberlist::api {

class TableWatcher {
public:
    TableWatcher(std::string_view key, bool is_prefix, Table::Handler handler)
        : key_(key), is_prefix_(is_prefix), handler_(std::move(handler)), has_ended_(!handler_) {}

    // The watched key, or the watched prefix.
    const std::string& key() const { return key_; }
    bool is_prefix() const { return is_prefix_; }
    bool watches(std::string_view key) const { return is_prefix_ ? key.starts_with(key_) : key == key_; }
    bool has_ended() const { return has_ended_; }

    // Calls the handler, unless the watch has ended. For the engine's thread.
    void call(const TableChange& change);
    // Ends the watch, and destroys the handler. See TableWatch.
    void release();

private:
    void end_call();

    const std::string key_;
    const bool is_prefix_;
    Table::Handler handler_;
    std::atomic<bool> has_ended_;
    Mutex mutex_;  // Guards `caller_`, and also `handler_` while no call is in progress.
    Condition returned_;
    std::thread::id caller_;
    ForkDetector call_origin_;
};

}  // namespace memberlist::api
