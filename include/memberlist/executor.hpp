// Executor: an executor of the application's Asio, in a form that needs none of Asio's headers.
//
// To create one or to look inside, include memberlist/asio.hpp or memberlist/boost_asio.hpp.
#pragma once

#include <array>
#include <memory>
#include <mutex>
#include <utility>

#include "memberlist/detail/reactor.hpp"

namespace memberlist {

#ifndef DOXYGEN
namespace detail {

// asio.hpp and boost_asio.hpp each define the Adapter in the namespace of their Asio.
namespace standalone_asio {
struct Adapter;
}
namespace boost_asio {
struct Adapter;
}

// asio.hpp and boost_asio.hpp specialize this template for the executors of their Asio, with their
// Adapter as `Type`.
template <class Given>
struct AdapterOf {};

struct ExecutorState {
    std::shared_ptr<const Scheduler> scheduler;
    std::mutex mutex;
    // For each Asio other than the scheduler's own, an any_io_executor that forwards to the
    // scheduler. Each is created when it is first needed.
    std::array<std::shared_ptr<const void>, asio_kinds> stand_ins;
};

}  // namespace detail
#endif

// Runs a node that has no thread of its own: Memberlist::create_on(context.get_executor(), config).
// The context must support sockets, as asio::io_context and asio::thread_pool do. Thread-safe.
class Executor {
public:
    // Accepts any executor that converts to the any_io_executor of standalone Asio or of
    // Boost.Asio.
    template <class Given, class Adapter = typename detail::AdapterOf<Given>::Type>
    Executor(Given given) : Executor(Adapter::make_scheduler(std::move(given))) {}
    // Copies refer to the same executor.
    Executor(const Executor&) = default;
    // Refers to the executor of `other`.
    Executor& operator=(const Executor& other) = default;

    // Returns the executor as an asio::any_io_executor. Needs memberlist/asio.hpp.
    template <class Adapter = detail::standalone_asio::Adapter>
    const typename Adapter::AnyExecutor& value() const {
        return Adapter::executor_of(*state_);
    }
    // Returns the executor as a boost::asio::any_io_executor. Needs memberlist/boost_asio.hpp.
    template <class Adapter = detail::boost_asio::Adapter>
    const typename Adapter::AnyExecutor& boost_value() const {
        return Adapter::executor_of(*state_);
    }

#ifndef DOXYGEN
    explicit Executor(std::shared_ptr<const detail::Scheduler> scheduler)
        : state_(std::make_shared<detail::ExecutorState>()) {
        state_->scheduler = std::move(scheduler);
    }
    const detail::Scheduler& scheduler() const { return *state_->scheduler; }
#endif

private:
    std::shared_ptr<detail::ExecutorState> state_;
};

}  // namespace memberlist
