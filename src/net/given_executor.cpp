#include "net/given_executor.hpp"

#include <utility>
#include <vector>

namespace memberlist::net {

// All that keep an executor of one context. As the library's guest of that context, this object is
// told of its end. watch_context() would not do, because it keeps the context from running out of
// work.
class GivenExecutor::Keepers final : public detail::GuestContext {
public:
    void add(const std::shared_ptr<GivenExecutor>& keeper) {
        const std::lock_guard lock(mutex_);
        std::erase_if(keepers_, [](const auto& any) { return any.expired(); });
        keepers_.push_back(keeper);
    }

    void end() override {
        std::unique_lock lock(mutex_);
        const auto all = std::exchange(keepers_, {});
        lock.unlock();
        for (const auto& weak : all) {
            const auto keeper = weak.lock();
            if (keeper == nullptr) continue;
            std::optional<Executor> destroyed_without_lock;
            const std::lock_guard keepers_lock(keeper->mutex_);
            destroyed_without_lock.swap(keeper->executor_);
        }
    }

private:
    Mutex mutex_;  // guards the member below
    std::vector<std::weak_ptr<GivenExecutor>> keepers_;
};

std::shared_ptr<const GivenExecutor> GivenExecutor::keep(const Executor& executor) {
    auto keeper = std::make_shared<GivenExecutor>();
    keeper->executor_.emplace(executor.scheduler().untracked());
    const auto make = []() -> std::unique_ptr<detail::GuestContext> { return std::make_unique<Keepers>(); };
    static_cast<Keepers&>(executor.scheduler().guest_context(detail::AsioKind::library, make)).add(keeper);
    return keeper;
}

std::optional<Executor> GivenExecutor::get() const {
    const std::lock_guard lock(mutex_);
    return executor_;
}

}  // namespace memberlist::net
