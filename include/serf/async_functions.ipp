// The operations of a Serf for any Asio completion token. Include serf/asio.hpp or
// serf/boost_asio.hpp to get them; the former says how they behave.
//
// `error_code` is std::error_code with standalone Asio, and boost::system::error_code with Boost.

namespace memberlist::serf {
#ifndef DOXYGEN
inline namespace MEMBERLIST_ASIO {
#endif

// Completes with void(error_code, EventChannel::Record). See EventChannel::next(). The event is
// taken only when the completion runs on its executor. If the operation is canceled before that,
// for example because a timer combined with it expired first, the event stays queued.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_next(const EventChannel& events, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate_next<EventChannel::Record>(detail::ChannelReader(events),
                                                                        std::forward<Token>(token));
}

// Completes with void(error_code, JoinSummary). See Serf::join(). It does not replay old events.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_join(const Serf& node, std::vector<std::string> seeds, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<JoinSummary>(node.memberlist(), std::forward<Token>(token),
                                                          detail::SerfCalls::join, node, std::move(seeds),
                                                          timeout);
}

// Completes with void(error_code). See Serf::wait_until_ready().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_wait_until_ready(const Serf& node, Duration timeout, Token&& token) {
    return ::memberlist::MEMBERLIST_ASIO::async_wait_until_ready(node.memberlist(), timeout,
                                                                 std::forward<Token>(token));
}

// Completes with void(error_code). See Serf::leave(), which takes a few seconds. After `timeout`,
// it completes with `timed_out`, and the leave goes on until the node is shut down.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_leave(const Serf& node, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(node.memberlist(), std::forward<Token>(token),
                                               detail::SerfCalls::leave, node, timeout);
}

// Completes with void(error_code), after Config::broadcast_timeout at the latest. See
// Serf::set_tags().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_set_tags(const Serf& node, Tags tags, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(node.memberlist(), std::forward<Token>(token),
                                               detail::SerfCalls::set_tags, node, std::move(tags));
}

// Completes with void(error_code, QueryReplies). See Serf::query(). The query ends as soon as
// `enough` members have answered, and otherwise at its timeout. If `enough` is zero,
// QueryOptions::enough applies. Fewer answers are no error, so count them. A cancellation or a
// shutdown ends the query with its error and the replies so far.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_query(const Serf& node, std::string name, BytesOrText payload, QueryOptions options,
                 std::size_t enough, Token&& token) {
    detail::SerfCalls::Question question{std::move(name), to_bytes(payload.bytes), std::move(options),
                                         enough};
    return detail::MEMBERLIST_ASIO::initiate<QueryReplies>(
        node.memberlist(), std::forward<Token>(token), detail::SerfCalls::query, node, std::move(question));
}

#ifndef DOXYGEN
}  // namespace MEMBERLIST_ASIO
#endif
}  // namespace memberlist::serf
