// The operations of a Memberlist for any Asio completion token: callbacks, asio::use_future,
// asio::use_awaitable, asio::deferred. The header also lets Memberlist::create_on() take an
// executor of Asio. The application provides standalone Asio, in any version from 1.22 and with any
// settings; boost_asio.hpp is the same for Boost.Asio. async_functions.ipp lists the functions.
//
//   const auto joined = co_await async_join(list, seeds, 10s, asio::use_awaitable);
//
// async_join() corresponds to Memberlist::start_join(), and so on: it takes the same parameters,
// except for the id, and reports the same errors. The token comes last, as everywhere in Asio, so
// the timeout before it has no default. Pass `no_timeout` in its place. In addition:
//
// - An error arrives as a code. To get its detail, too, wrap the token in with_detail().
// - The completion handler runs on its associated executor (asio::bind_executor, or the coroutine's
//   own). If it has none, it runs on the executor that the node got from create_on(), as the
//   handler of a socket does; with a node from create(), it runs on Asio's system thread pool. The
//   pending operation counts as outstanding work there. The handler is always posted, never called
//   from inside the initiating function.
// - Cancellation of any type ends the operation with Errc::operation_canceled as soon as the node
//   handles the request. That code equals std::errc::operation_canceled, but not Asio's
//   `operation_aborted`.
// - A pending operation, except for async_next() and async_sync(), keeps its node running.
// - Destroying the executor's context destroys the pending handlers without calling them, as it
//   does for Asio's sockets. That needs an executor which names its context. An
//   any_completion_handler hides it, unless it holds an any_io_executor, or the executor of an
//   io_context or a thread_pool, or a strand of one of these. With any other, the context must
//   outlive the operation.
//
// Thread-safe: the functions may be called from any thread, including callbacks of the node. Asio's
// cancellation is not thread-safe: emit the signal on the thread or strand on which the handler
// runs. Combined operations such as `async_next(...) || timer.async_wait(...)` therefore belong in
// a coroutine on a strand, or on a context that a single thread runs.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/basic_stream_socket.hpp>
#include <asio/basic_waitable_timer.hpp>
#include <asio/bind_executor.hpp>
#include <asio/detached.hpp>
#include <asio/execution/outstanding_work.hpp>
#include <asio/execution_context.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/generic/basic_endpoint.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/prefer.hpp>
#include <asio/strand.hpp>
#include <asio/system_executor.hpp>
#include <asio/thread_pool.hpp>
#include <asio/version.hpp>
#include <asio/write.hpp>
#include <atomic>
#include <concepts>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "memberlist/detail/standing_operation.hpp"
#include "memberlist/detail/tokens.hpp"
#include "memberlist/executor.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/with_detail.hpp"

// Asio before 1.19 has no cancellation. With such a version, this header offers only executors, and
// no async_ functions.
#if ASIO_VERSION >= 101900
#include <asio/associated_cancellation_slot.hpp>
#endif

#ifndef DOXYGEN
namespace memberlist::detail::standalone_asio {

namespace io = ::asio;
using ErrorCode = std::error_code;
inline constexpr AsioKind asio_kind = AsioKind::standalone;
inline ErrorCode to_asio(std::error_code error) { return error; }

}  // namespace memberlist::detail::standalone_asio

#define MEMBERLIST_ASIO standalone_asio
#include "memberlist/detail/asio_executor.ipp"
#if ASIO_VERSION >= 101900
#include "memberlist/async_functions.ipp"
#endif
#undef MEMBERLIST_ASIO
#endif
