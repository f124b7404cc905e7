// What asio.hpp offers, for Boost.Asio from 1.81: the async_ functions, and executors for
// Memberlist::create_on(). The application provides Boost.
//
//   const auto joined = co_await async_join(list, seeds, 10s, boost::asio::use_awaitable);
//
// The functions complete with a boost::system::error_code, which converts to the std::error_code
// that the start_ function reports, and compares equal to its Errc. A success is the empty code,
// so test it with `if (error)`, not against Errc::ok.
//
// A program may use both Asios. In a file that includes both headers, the type of the completion
// token decides which Asio a call uses. A token that belongs to neither Asio, such as a plain
// lambda, counts as standalone. To use Boost with such a token, write
// memberlist::boost_asio::async_join().
#pragma once

#include <boost/version.hpp>

#if BOOST_VERSION < 108100
#error "memberlist/boost_asio.hpp needs Boost 1.81 or later"
#endif

#include <atomic>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/execution/outstanding_work.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/generic/basic_endpoint.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/prefer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/system_executor.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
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

#ifndef DOXYGEN
// Argument-dependent lookup finds this function only for the types of Boost.Asio. That is how the
// concept BoostToken (detail/tokens.hpp) recognizes Boost's completion tokens.
namespace boost::asio {
template <class Token>
void memberlist_boost_token(const Token&);
namespace detail {
using asio::memberlist_boost_token;
}
namespace experimental {
using asio::memberlist_boost_token;
}
}  // namespace boost::asio

namespace memberlist::detail::boost_asio {

namespace io = ::boost::asio;
using ErrorCode = ::boost::system::error_code;
inline constexpr AsioKind asio_kind = AsioKind::boost;
// Boost mixes the category into the value() of a std::error_code, so Errc::ok would not be zero.
inline ErrorCode to_asio(std::error_code error) { return error ? ErrorCode(error) : ErrorCode(); }

}  // namespace memberlist::detail::boost_asio

#define MEMBERLIST_ASIO boost_asio
#include "memberlist/detail/asio_executor.ipp"
// The async_ functions need the Adapter of the file above.
#include "memberlist/async_functions.ipp"
#undef MEMBERLIST_ASIO
#endif
