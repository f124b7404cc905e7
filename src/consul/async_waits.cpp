#include "consul/async_waits.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "base/seams/layer_calls.hpp"

namespace memberlist::consul {

void AsyncWaits::cancel_all() noexcept try {
    std::unique_lock lock(mutex_);
    is_canceled_ = true;
    const auto open = std::exchange(open_, {});
    lock.unlock();
    for (const auto& [id, is_over] : open) node_.cancel(id);
} catch (const std::bad_alloc&) {  // The other waits end at their timeouts.
}

void AsyncWaits::start(const std::shared_ptr<AsyncWaits>& waits, Duration timeout,
                       std::function<bool()> is_over, Completion<> done, OpId id) {
    auto begin = [weak = std::weak_ptr(waits), is_over = std::move(is_over)](OpId operation) -> Result<void> {
        const auto self = weak.lock();
        if (self == nullptr) return Errc::operation_canceled;
        {
            const std::lock_guard lock(self->mutex_);
            if (self->is_canceled_) return Errc::operation_canceled;
            self->open_.emplace(operation, is_over);
        }
        if (is_over()) finish_operation(self->node_, operation, Errc::ok);
        return {};
    };
    auto end = [weak = std::weak_ptr(waits), id, done = std::move(done)](const Error& outcome) mutable {
        if (const auto self = weak.lock()) {
            const std::lock_guard lock(self->mutex_);
            self->open_.erase(id);
        }
        done.call_with_detail(outcome);
    };
    open_operation(waits->node_, id, std::max(timeout, Duration(1)), std::move(begin),
                   taking_detail(std::move(end)));
}

void AsyncWaits::look() {
    std::unique_lock lock(mutex_);
    const auto open = open_;
    lock.unlock();
    for (const auto& [id, is_over] : open) {
        if (!is_over()) continue;
        node_.defer([node = node_, operation = id](std::error_code stopped) {
            if (!stopped) finish_operation(node, operation, Errc::ok);
        });
    }
}

Result<void> check_may_wait(const Memberlist& node, Duration timeout, std::string_view alternative) {
    if (timeout <= Duration::zero() || !could_hold_up(node)) return {};
    return Error{Errc::would_deadlock,
                 "waiting for Consul on this thread would stop the node; use " + std::string(alternative)};
}

}  // namespace memberlist::consul
