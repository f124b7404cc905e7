// Not for applications: tells the completion tokens of Boost.Asio from all others, so that one file
// may use the async_ functions of both Asios.
#pragma once

namespace memberlist::detail {

// Both of the concepts `Token` begin with this one, so the compiler knows which is stricter.
template <class Given>
concept AnyToken = true;

// boost_asio.hpp declares the function where only the types of Boost.Asio find it.
template <class Given>
concept BoostToken = requires(Given& given) {
    memberlist_boost_token(given);
};

namespace boost_asio {
template <class Given>
concept Token = AnyToken<Given>;
}

// It is the stricter one, so it wins for a token that fits both, such as a plain lambda.
namespace standalone_asio {
template <class Given>
concept Token = AnyToken<Given> && !BoostToken<Given>;
}

}  // namespace memberlist::detail
