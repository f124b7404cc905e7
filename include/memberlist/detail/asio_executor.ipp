// Not for applications: turns an executor of the program's Asio into an Executor, and back.
//
// This file is included once for each Asio; asio_reactor.ipp describes how.

#include "memberlist/detail/asio_reactor.ipp"

namespace memberlist::detail::MEMBERLIST_ASIO {

// A GuestContext (reactor.hpp) of this Asio. Asio starts a thread for such a context when the
// context gets its first socket or timer. That thread only waits; the handlers run on their
// executor.
class AsioGuestContext final : public GuestContext, public io::execution_context {
public:
    void end() override { shutdown(); }
};

// An executor of this Asio that forwards its work to an executor of another Asio, such as the
// executor of a node's own thread.
class StandInExecutor {
public:
    explicit StandInExecutor(std::shared_ptr<const Scheduler> scheduler, std::shared_ptr<void> work = nullptr)
        : scheduler_(std::move(scheduler)), work_(std::move(work)) {}

    template <class Function>
    void execute(Function function) const {
        scheduler_->post({.command = [call = std::move(function)](std::error_code) mutable { call(); }});
    }

    io::execution_context& query(io::execution::context_t) const {
        const auto make = []() -> std::unique_ptr<GuestContext> {
            return std::make_unique<AsioGuestContext>();
        };
        return static_cast<AsioGuestContext&>(scheduler_->guest_context(asio_kind, make));
    }
    static constexpr io::execution::blocking_t query(io::execution::blocking_t) noexcept {
        return io::execution::blocking.never;
    }
    io::execution::outstanding_work_t query(io::execution::outstanding_work_t) const noexcept {
        if (work_ != nullptr) return io::execution::outstanding_work.tracked;
        return io::execution::outstanding_work.untracked;
    }
    StandInExecutor require(io::execution::outstanding_work_t::tracked_t) const {
        return StandInExecutor(scheduler_, work_ != nullptr ? work_ : scheduler_->track_work());
    }
    StandInExecutor require(io::execution::outstanding_work_t::untracked_t) const {
        return StandInExecutor(scheduler_);
    }
    bool operator==(const StandInExecutor& other) const noexcept {
        return scheduler_->equals(*other.scheduler_);
    }

private:
    std::shared_ptr<const Scheduler> scheduler_;
    std::shared_ptr<void> work_;  // null unless work is tracked
};

struct Adapter {
    using AnyExecutor = io::any_io_executor;

    template <class Given, class Any = AnyExecutor>
    static std::shared_ptr<const Scheduler> make_scheduler(Given given) {
        return std::make_shared<AsioScheduler<Any>>(std::move(given));
    }

    template <class StandIn = StandInExecutor>
    static const AnyExecutor& executor_of(ExecutorState& state) {
        const void* executor = state.scheduler->native(asio_kind);
        if (executor == nullptr) {
            const std::lock_guard lock(state.mutex);
            auto& stand_in = state.stand_ins[static_cast<std::size_t>(asio_kind)];
            if (stand_in == nullptr) stand_in = std::make_shared<AnyExecutor>(StandIn(state.scheduler));
            executor = stand_in.get();
        }
        return *static_cast<const AnyExecutor*>(executor);
    }
};

// Excludes Executor first. Otherwise, to copy an Executor, the compiler would evaluate this
// concept, which would in turn ask whether an Executor can be copied.
template <class Given>
concept IsExecutor = !std::same_as<Given, Executor> && std::convertible_to<Given, io::any_io_executor>;

}  // namespace memberlist::detail::MEMBERLIST_ASIO

namespace memberlist::detail {

template <MEMBERLIST_ASIO::IsExecutor Given>
struct AdapterOf<Given> {
    using Type = MEMBERLIST_ASIO::Adapter;
};

}  // namespace memberlist::detail
