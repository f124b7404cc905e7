// TableWatcher: one handler of Table::watch(). It remembers the view that it has reported, and
// reports the difference to the next. So nothing queues up behind a slow handler.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "memberlist/table.hpp"
#include "tables/writer_map.hpp"

namespace memberlist::api {

class TableWatcher {
public:
    TableWatcher(std::string_view key, bool is_prefix, Table::Handler handler)
        : key_(key), is_prefix_(is_prefix), handler_(std::move(handler)) {}

    // Returns false once the watch has ended. For the engine's thread.
    bool catch_up(const std::shared_ptr<const tables::View>& view);
    // Ends the watch, and destroys the handler. See TableWatch.
    void release();

private:
    void report_changes(const tables::View& view) const;

    const std::string key_;
    const bool is_prefix_;
    Table::Handler handler_;
    std::shared_ptr<const tables::View> reported_ = std::make_shared<tables::View>();
    std::atomic<bool> has_ended_{false};
    std::mutex mutex_;  // guards `caller_`, and the handler and view while that is empty
    std::condition_variable returned_;
    std::thread::id caller_;
};

}  // namespace memberlist::api
