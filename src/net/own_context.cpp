#include "net/own_context.hpp"

#include <asio/any_io_executor.hpp>
#include <asio/basic_stream_socket.hpp>
#include <asio/basic_waitable_timer.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/generic/basic_endpoint.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/strand.hpp>
#include <asio/write.hpp>
#include <new>

#include "memberlist/detail/standing_operation.hpp"

namespace memberlist::detail::library_asio {

namespace io = ::asio;
using ErrorCode = std::error_code;
constexpr AsioKind asio_kind = AsioKind::library;

}  // namespace memberlist::detail::library_asio

#define MEMBERLIST_ASIO library_asio
#include "memberlist/detail/asio_reactor.ipp"
#undef MEMBERLIST_ASIO

namespace memberlist::net {

struct OwnContext::Parts {
    asio::io_context context{1};
    asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
};

OwnContext::OwnContext() : parts_(std::make_unique<Parts>()) {}
OwnContext::~OwnContext() = default;

// No Asio strand is needed: only one thread runs this context, so its handlers never overlap.
std::shared_ptr<detail::Reactor> OwnContext::make_reactor() const {
    using Reactor = detail::library_asio::AsioReactor<asio::io_context::executor_type>;
    return std::make_shared<Reactor>(parts_->context.get_executor());
}

Executor OwnContext::executor() const {
    using Scheduler = detail::library_asio::AsioScheduler<asio::any_io_executor>;
    return Executor(std::make_shared<const Scheduler>(parts_->context.get_executor()));
}

// StepLoop handles a lack of memory within a step. Elsewhere, a std::bad_alloc ends only the
// handler that threw it, and that handler's stream is closed at its deadline.
void OwnContext::run() {
    while (true) {
        try {
            parts_->context.run();
            return;
        } catch (const std::bad_alloc&) {
        }
    }
}

void OwnContext::release() { parts_->work.reset(); }

}  // namespace memberlist::net
