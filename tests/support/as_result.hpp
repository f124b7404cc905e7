// as_result: a token with which co_await returns the error instead of throwing it.
#pragma once

#include <asio/use_awaitable.hpp>

#if __has_include(<asio/as_tuple.hpp>)
#include <asio/as_tuple.hpp>
inline constexpr auto as_result = asio::as_tuple(asio::use_awaitable);
#else
#include <asio/experimental/as_tuple.hpp>
inline constexpr auto as_result = asio::experimental::as_tuple(asio::use_awaitable);
#endif
