#include "api/table_watcher.hpp"

#include "net/engine_thread.hpp"

namespace memberlist::api {

bool TableWatcher::catch_up(const std::shared_ptr<const tables::View>& view) {
    std::unique_lock lock(mutex_);
    if (has_ended_ || !handler_) return false;
    if (reported_ == view) return true;
    caller_ = std::this_thread::get_id();
    lock.unlock();
    try {
        report_changes(*view);
        reported_ = view;
    } catch (const std::bad_alloc&) {  // the next turn reports these changes again
    }
    lock.lock();
    caller_ = {};
    returned_.notify_all();
    lock.unlock();
    if (has_ended_) release();
    return !has_ended_;
}

void TableWatcher::report_changes(const tables::View& view) const {
    using tables::WriterMap;
    view.visit_changes_since(
        *reported_, [&](const std::string& writer, const WriterMap& before, const WriterMap& after) {
            const auto report = [&](std::string_view key, std::optional<std::string_view> value) {
                if (key.starts_with(key_) && !has_ended_)
                    handler_({writer, std::string(key), std::optional<std::string>(value)});
            };
            if (is_prefix_) return after.visit_changes_since(before, report);
            if (const auto value = after.find(key_); value != before.find(key_)) report(key_, value);
        });
}

void TableWatcher::release() {
    Table::Handler released;  // destroyed without the lock
    std::unique_lock lock(mutex_);
    has_ended_ = true;
    const auto is_idle = [this] { return caller_ == std::thread::id(); };
    if (caller_ != std::this_thread::get_id() && !net::EngineThread::is_current())
        returned_.wait(lock, is_idle);
    if (!is_idle()) return;
    released.swap(handler_);
    reported_.reset();
}

}  // namespace memberlist::api
