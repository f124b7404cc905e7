// with_detail(): makes an async_ function complete with the Result that its blocking form returns,
// so that an error keeps its detail. asio.hpp and boost_asio.hpp include this header.
//
//   const auto token = with_detail(asio::use_awaitable);
//   const Result<Bytes> price = co_await async_request(node, "alice", "price", "tea", 5s, token);
//   if (!price) std::cerr << price.error().message() << '\n';  // "sold out"
#pragma once

#include <utility>

namespace memberlist {

// A completion token for the async_ functions of this library; see with_detail().
template <class Token>
struct WithDetail {
    Token token;  ///< Receives the Result.
};

// Adapts `token` to the signature void(Result<T>), in place of void(error_code, T). An operation
// without a value completes with Result<void>. A coroutine then gets no exception for an error.
template <class Token>
WithDetail<Token> with_detail(Token token) {
    return {std::move(token)};
}

}  // namespace memberlist
