// What serf/asio.hpp offers, for Boost.Asio. memberlist/boost_asio.hpp says what differs.
//
//   const auto record = co_await async_next(events, boost::asio::use_awaitable);
//
// Link memberlist::serf and memberlist::boost_asio.
#pragma once

#include "memberlist/boost_asio.hpp"
#include "serf/detail/async_calls.hpp"
#include "serf/serf.hpp"

#ifndef DOXYGEN
#define MEMBERLIST_ASIO boost_asio
#include "serf/async_functions.ipp"
#undef MEMBERLIST_ASIO
#endif
