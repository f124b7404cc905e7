// The operations of a Serf for any completion token of standalone Asio. serf/boost_asio.hpp is the
// same for Boost.Asio, and serf/async_functions.ipp lists the functions.
//
//   const auto record = co_await async_next(events, asio::use_awaitable);
//
// What memberlist/asio.hpp says about tokens, executors, cancellation, with_detail() and threads
// holds here, too, with these differences:
//
// - A pending operation does not keep its node running. It ends with `shutting_down` when the last
//   copy of the Serf is destroyed.
// - A timeout or a cancellation takes nothing back: a leave goes on, and new tags stay.
//
// Serf::Creator shows how the node runs on your context. Link memberlist::serf and
// memberlist::asio.
#pragma once

#include "memberlist/asio.hpp"
#include "serf/detail/async_calls.hpp"
#include "serf/serf.hpp"

#if !defined(DOXYGEN) && ASIO_VERSION >= 101900
#define MEMBERLIST_ASIO standalone_asio
#include "serf/async_functions.ipp"
#undef MEMBERLIST_ASIO
#endif
