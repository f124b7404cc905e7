// The operations of a Memberlist for any Asio completion token. Include memberlist/asio.hpp or
// memberlist/boost_asio.hpp to get these functions. asio.hpp describes how they behave.
//
// `error_code` is std::error_code with standalone Asio, and boost::system::error_code with Boost.

#include "memberlist/detail/async_operations.ipp"

namespace memberlist {
#ifndef DOXYGEN
inline namespace MEMBERLIST_ASIO {

// Wraps a start_ function of Memberlist in a lambda, for the `start` parameter of initiate(). A
// pointer to a member would not do, because it cannot name a function that has overloads.
#define MEMBERLIST_START(function) \
    [](Memberlist& node, auto&&... given) { node.function(std::forward<decltype(given)>(given)...); }
#endif

// Completes with void(error_code, JoinSummary). See Memberlist::join().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_join(const Memberlist& list, std::vector<std::string> seeds, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<JoinSummary>(
        list, std::forward<Token>(token), MEMBERLIST_START(start_join), std::move(seeds), timeout);
}

// Completes with void(error_code, JoinSummary). See Memberlist::rejoin().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_rejoin(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<JoinSummary>(list, std::forward<Token>(token),
                                                          MEMBERLIST_START(start_rejoin), timeout);
}

// Completes with void(error_code). See Memberlist::wait_until_ready().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_wait_until_ready(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token),
                                               MEMBERLIST_START(start_wait_until_ready), timeout);
}

// Completes with void(error_code). See Memberlist::leave().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_leave(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token),
                                               MEMBERLIST_START(start_leave), timeout);
}

// Completes with void(error_code, Duration), the round-trip time. See Memberlist::ping().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_ping(const Memberlist& list, Node target, Duration timeout, PingPath path, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<Duration>(list, std::forward<Token>(token),
                                                       MEMBERLIST_START(start_ping), std::move(target),
                                                       timeout, std::move(path));
}

// Completes with void(error_code). See Memberlist::set_metadata().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_set_metadata(const Memberlist& list, Bytes metadata, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(
        list, std::forward<Token>(token), MEMBERLIST_START(start_set_metadata), std::move(metadata), timeout);
}

// Completes with void(error_code). See Memberlist::update_metadata().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_update_metadata(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token),
                                               MEMBERLIST_START(start_update_metadata), timeout);
}

// Completes with void(error_code). See Memberlist::remove_failed_node().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_remove_failed_node(const Memberlist& list, std::string name, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token),
                                               MEMBERLIST_START(start_remove_failed_node), std::move(name));
}

// Completes with void(error_code). See Memberlist::send_reliable().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_send_reliable(const Memberlist& list, Node to, Bytes payload, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token),
                                               MEMBERLIST_START(start_send_reliable), std::move(to),
                                               std::move(payload), timeout);
}

// Completes with void(error_code). See Memberlist::send().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_send(const Memberlist& list, std::string node_name, std::string topic, BytesOrText payload,
                SendMode mode, Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_send),
                                               std::move(node_name), std::move(topic),
                                               to_bytes(payload.bytes), mode, timeout);
}

// Like async_send() above, with SendMode::automatic.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_send(const Memberlist& list, std::string node_name, std::string topic, BytesOrText payload,
                Duration timeout, Token&& token) {
    return async_send(list, std::move(node_name), std::move(topic), payload, SendMode::automatic, timeout,
                      std::forward<Token>(token));
}

// Completes with void(error_code, Bytes), the reply. See Memberlist::request().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_request(const Memberlist& list, std::string node_name, std::string topic, BytesOrText payload,
                   Duration timeout, SendMode mode, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<Bytes>(list, std::forward<Token>(token),
                                                    MEMBERLIST_START(start_request), std::move(node_name),
                                                    std::move(topic), to_bytes(payload.bytes), timeout, mode);
}

// Like async_request() above, with SendMode::automatic.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_request(const Memberlist& list, std::string node_name, std::string topic, BytesOrText payload,
                   Duration timeout, Token&& token) {
    return async_request(list, std::move(node_name), std::move(topic), payload, timeout, SendMode::automatic,
                         std::forward<Token>(token));
}

// Completes with void(error_code, Bytes), the reply. See Memberlist::request_owner().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_request_owner(const Memberlist& list, std::string key, std::string topic, BytesOrText payload,
                         Duration timeout, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<Bytes>(list, std::forward<Token>(token),
                                                    MEMBERLIST_START(start_request_owner), std::move(key),
                                                    std::move(topic), to_bytes(payload.bytes), timeout);
}

// Like async_request_owner() above, but chooses the owner among the members that `filter` accepts.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_request_owner(const Memberlist& list, std::string key, std::string topic, BytesOrText payload,
                         Duration timeout, std::function<bool(const Node&)> filter, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate<Bytes>(
        list, std::forward<Token>(token), MEMBERLIST_START(start_request_owner), std::move(key),
        std::move(topic), to_bytes(payload.bytes), timeout, std::move(filter));
}

// Completes with void(error_code). See Table::sync(). Does not keep the node running.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_sync(const Table& table, Duration timeout, Token&& token) {
    const auto start = [](Memberlist&, Table synced, Duration limit, Completion<> done, OpId id) {
        synced.start_sync(limit, std::move(done), id);
    };
    return detail::MEMBERLIST_ASIO::initiate<>(table.node(), std::forward<Token>(token), start, table,
                                               timeout);
}

// Completes with void(error_code, EventRecord). See EventStream::start_next(). Keeps the
// stream alive, not the node. The event is taken only when the completion runs on its executor. If
// the operation is canceled before that, for example because a timer combined with it expired
// first, the event stays queued for the next reader.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_next(const EventStream& stream, Token&& token) {
    return detail::MEMBERLIST_ASIO::initiate_next<EventRecord>(stream, std::forward<Token>(token));
}

#ifndef DOXYGEN
#undef MEMBERLIST_START

}  // namespace MEMBERLIST_ASIO
#endif
}  // namespace memberlist
