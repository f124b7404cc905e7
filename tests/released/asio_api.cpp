// The released functions of memberlist/asio.hpp.
#include <asio/io_context.hpp>

#include "memberlist/asio.hpp"
#include "released/types.hpp"

namespace memberlist::released {

template <class... Results>
using Handler = void (*)(std::error_code, Results...);

void use_executor(asio::io_context& context) {
    const Executor executor = context.get_executor();
    have_type<asio::any_io_executor>(executor.value());
    have_type<Result<Memberlist>>(Memberlist::create_on(executor, Config()));
}

void use_async_functions(const Memberlist& node, const Node& peer, const EventStream& events) {
    async_join(node, Strings(), 1s, Handler<JoinSummary>());
    async_rejoin(node, 1s, Handler<JoinSummary>());
    async_leave(node, 1s, Handler<>());
    async_ping(node, peer, 1s, PingPath(), Handler<Duration>());
    async_set_metadata(node, Bytes(), 1s, Handler<>());
    async_update_metadata(node, 1s, Handler<>());
    async_remove_failed_node(node, "a", Handler<>());
    async_send_reliable(node, peer, Bytes(), 1s, Handler<>());
    async_send(node, "a", "topic", Bytes(), SendMode::stream, 1s, Handler<>());
    async_request(node, "a", "topic", Bytes(), 1s, SendMode::stream, Handler<Bytes>());
    async_next(events, Handler<EventRecord>());
}

void use_async_sync(const Table& table) { async_sync(table, 1s, Handler<>()); }

void use_async_readiness(const Memberlist& node) { async_wait_until_ready(node, 1s, Handler<>()); }

void use_async_functions_of_ebb2364(const Memberlist& node, const Node& peer) {
    async_join(node, Strings(), Handler<JoinSummary>());
    async_ping(node, peer, Handler<Duration>());
    async_ping(node, peer, 1s, Handler<Duration>());
    async_send_reliable(node, peer, Bytes(), Handler<>());
    async_send(node, "a", "topic", Bytes(), Handler<>());
}

void use_async_functions_of_0_5_0(const Memberlist& node) {
    const auto with = [&](const auto& payload) {
        async_send(node, "a", "topic", payload, 1s, Handler<>());
        async_send(node, "a", "topic", payload, SendMode::stream, 1s, Handler<>());
        async_request(node, "a", "topic", payload, 1s, Handler<Bytes>());
        async_request(node, "a", "topic", payload, 1s, SendMode::stream, Handler<Bytes>());
        async_request_owner(node, "key", "topic", payload, 1s, Handler<Bytes>());
        async_request_owner(
            node, "key", "topic", payload, 1s, [](const Node&) { return true; }, Handler<Bytes>());
    };
    with(Bytes());
    with("text");
    async_request(node, "a", "topic", {}, 1s, with_detail([](const Result<Bytes>&) {}));
    async_leave(node, 1s, with_detail([](const Result<void>&) {}));
}

}  // namespace memberlist::released
