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

// Completes with void(error_code, JoinSummary). See Serf::join(), with Replay::missed.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_join(const Serf& node, std::vector<std::string> seeds, Duration timeout, Token&& token) {
    const auto start = [](Memberlist&, Serf serf, auto given, Duration time, auto done, OpId id) {
        serf.start_join(std::move(given), time, std::move(done), Replay::missed, id);
    };
    return detail::MEMBERLIST_ASIO::initiate<JoinSummary>(node.memberlist(), std::forward<Token>(token),
                                                          start, node, std::move(seeds), timeout);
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
    const auto start = [](Memberlist&, Serf serf, Duration time, auto done, OpId id) {
        serf.start_leave(time, std::move(done), id);
    };
    return detail::MEMBERLIST_ASIO::initiate<>(node.memberlist(), std::forward<Token>(token), start, node,
                                               timeout);
}

// Completes with void(error_code), after Config::broadcast_timeout at the latest. See
// Serf::set_tags().
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_set_tags(const Serf& node, Tags tags, Token&& token) {
    const auto start = [](Memberlist&, Serf serf, auto given, auto done, OpId id) {
        serf.start_set_tags(std::move(given), std::move(done), id);
    };
    return detail::MEMBERLIST_ASIO::initiate<>(node.memberlist(), std::forward<Token>(token), start, node,
                                               std::move(tags));
}

// Completes with void(error_code, QueryReplies). See Serf::query(). The query ends as soon as
// `enough` members have answered, and otherwise at its timeout. If `enough` is zero,
// QueryOptions::enough applies. Fewer answers are no error, so count them. A cancellation or a
// shutdown ends the query with its error and the replies so far.
template <detail::MEMBERLIST_ASIO::Token Token>
auto async_query(const Serf& node, std::string name, BytesOrText payload, QueryOptions options,
                 std::size_t enough, Token&& token) {
    if (enough > 0) options.enough = enough;
    const auto start = [](Memberlist&, Serf serf, const std::string& asked, const Bytes& bytes,
                          const QueryOptions& given, auto done,
                          OpId id) { serf.start_query(asked, bytes, given, std::move(done), id); };
    return detail::MEMBERLIST_ASIO::initiate<QueryReplies>(node.memberlist(), std::forward<Token>(token),
                                                           start, node, std::move(name),
                                                           to_bytes(payload.bytes), std::move(options));
}

// Completes with void(error_code). See ConsulRegistration::wait_until_synced(), whose timeout it
// has. It ends with `operation_canceled` if the registration is destroyed first, and with
// `shutting_down` if its node stops.
template <std::derived_from<ConsulRegistration> Registration, detail::MEMBERLIST_ASIO::Token Token>
auto async_wait_until_synced(const Registration& registration, Duration timeout, Token&& token) {
    const auto start = [](Memberlist&, const Registration* waited, Duration time, auto done, OpId id) {
        waited->begin_async_wait(time, std::move(done), id);
    };
    return detail::MEMBERLIST_ASIO::initiate<>(registration.node_of_async_wait(), std::forward<Token>(token),
                                               start, &registration, timeout);
}

// Completes with void(error_code, ConsulInstances). See ConsulWatch::wait_until_known(). Its other
// ends are those of async_wait_until_synced().
template <std::derived_from<ConsulWatch> Watch, detail::MEMBERLIST_ASIO::Token Token>
auto async_wait_until_known(const Watch& watch, Duration timeout, Token&& token) {
    const auto start = [](Memberlist&, const Watch* waited, Duration time, auto done, OpId id) {
        waited->begin_async_wait(time, std::move(done), id);
    };
    return detail::MEMBERLIST_ASIO::initiate<ConsulInstances>(
        watch.node_of_async_wait(), std::forward<Token>(token), start, &watch, timeout);
}

#ifndef DOXYGEN
}  // namespace MEMBERLIST_ASIO
#endif
}  // namespace memberlist::serf
