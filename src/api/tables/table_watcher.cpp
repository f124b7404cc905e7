#include "api/tables/table_watcher.hpp"

#include "base/call_back.hpp"
#include "net/engine_thread.hpp"

namespace memberlist::api {

void TableWatcher::call(const TableChange& change) {
    std::unique_lock lock(mutex_);
    if (has_ended_ || !handler_) return;
    caller_ = std::this_thread::get_id();
    call_origin_ = {};
    lock.unlock();
    try {
        call_back(CallbackKind::table_watcher, [&] { handler_(change); });
    } catch (const std::bad_alloc&) {
        end_call();
        throw;
    }
    end_call();
}

void TableWatcher::end_call() {
    std::unique_lock lock(mutex_);
    caller_ = {};
    returned_.notify_all();
    lock.unlock();
    if (has_ended_) release();
}

void TableWatcher::release() {
    Table::Handler released;  // declared first, so that it is destroyed after the unlock
    std::unique_lock lock(mutex_);
    has_ended_ = true;
    const auto is_idle = [this] { return caller_ == std::thread::id(); };
    // A call that began before a fork never returns in the child.
    const bool may_wait = caller_ != std::this_thread::get_id() && !net::EngineThread::is_current() &&
                          !call_origin_.has_forked();
    if (may_wait) returned_.wait(lock, is_idle);
    if (!is_idle()) return;
    released.swap(handler_);
}

}  // namespace memberlist::api
