// Not for applications: tells the completion tokens of Boost.Asio from all others, so that one file
// may use the async_ functions of both Asios.
#pragma once

namespace memberlist::detail {

// The Token concepts of both Asios begin with this concept, so that the compiler can tell which of
// the two is more constrained.
template <class Given>
concept AnyToken = true;

// Matches the tokens of Boost.Asio. boost_asio.hpp declares memberlist_boost_token() where
// argument-dependent lookup finds it only for the types of Boost.Asio.
template <class Given>
concept BoostToken = requires(Given& given) {
    memberlist_boost_token(given);
};

namespace boost_asio {
template <class Given>
concept Token = AnyToken<Given>;
}

// This concept is more constrained than Boost's Token, so standalone Asio is chosen for a token
// that fits both, such as a plain lambda.
namespace standalone_asio {
template <class Given>
concept Token = AnyToken<Given> && !BoostToken<Given>;
}

}  // namespace memberlist::detail
