#include "node_client/other_transport.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "node_client/stream_exchange.hpp"
#include "transports/tls_contexts.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

using transports::Framing;
using transports::Route;

enum class Trial : std::uint8_t { failed, answered, wants_certificate };

void try_route(asio::io_context& io, const std::vector<SocketAddress>& addresses,
               const frame::FrameConfig& config, const Route& route, Duration timeout, Trial& outcome) {
    StreamExchange::Handlers handlers;
    handlers.request = [](const SocketAddress&) {
        Bytes message;
        wire::encode(wire::Ping{.seq_no = 1, .node = {}, .source = {}}, message);
        return message;
    };
    handlers.on_answer = [&io, &outcome](const wire::StreamMessage&) {
        outcome = Trial::answered;
        io.stop();
    };
    handlers.on_failure = [&io, &outcome](const Error& why) {
        if (why.code != transports::TlsErrc::refused_by_peer) return;
        outcome = Trial::wants_certificate;
        io.stop();
    };
    std::make_shared<StreamExchange>(io, config, std::move(handlers), route)->start(addresses, timeout);
}

// Calls `proceed` unless the node seems to be an Alertmanager, which would read dskit's first bytes
// as a length of gigabytes, and allocate that much. The test sends the opening of an Alertmanager
// stream: an Alertmanager then waits for more, whereas dskit hangs up.
asio::awaitable<void> unless_alertmanager(asio::io_context* io, SocketAddress address, Route route,
                                          Duration timeout, std::function<void()> proceed) {
    const auto link = std::make_shared<transports::Link>(io->get_executor());
    link->expire_after(timeout);
    route.framing = Framing::alertmanager;
    const std::error_code error = co_await link->dial_stream(address, route);
    if (error) co_return;
    co_await link->drain();
    if (!link->is_closed()) proceed();
}

void try_route_safely(asio::io_context& io, const std::vector<SocketAddress>& addresses,
                      const frame::FrameConfig& config, const Route& route, Duration timeout,
                      Trial& outcome) {
    if (!route.tls || route.framing != Framing::dskit)
        return try_route(io, addresses, config, route, timeout, outcome);
    for (const SocketAddress& address : addresses) {
        const auto proceed = [&, address, timeout] {
            try_route(io, {address}, config, route, timeout, outcome);
        };
        asio::co_spawn(io, unless_alertmanager(&io, address, route, timeout, proceed), asio::detached);
    }
}

// A server of HTTP/2 answers the client's preface with a frame of settings (RFC 9113, section 3.4).
asio::awaitable<void> try_http2(asio::io_context* io, SocketAddress address, Duration timeout,
                                Trial* outcome) {
    constexpr std::string_view preface{"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33};
    const auto link = std::make_shared<transports::Link>(io->get_executor());
    link->expire_after(timeout);
    Bytes answer;
    std::error_code error = co_await link->dial(address, nullptr);
    if (!error) error = co_await link->write(as_bytes(preface));
    if (!error) error = co_await link->read(answer);
    if (error || answer.size() < 9 || answer[0] != 0 || answer[3] != 4) co_return;
    *outcome = Trial::answered;
    io->stop();
}

}  // namespace

bool may_be_other_transport(const std::error_code& failure) {
    return failure == Errc::stream_closed || failure == std::errc::connection_reset ||
           failure == std::errc::broken_pipe || failure == Errc::timed_out ||
           failure == Errc::unknown_message_type || failure == transports::TlsErrc::plaintext_peer;
}

std::string other_transport(const std::vector<SocketAddress>& addresses, const frame::FrameConfig& config,
                            const Route& tried, Duration timeout) {
    const std::string files = " with --tls-ca, --tls-cert and --tls-key";
    struct Candidate {
        Route route;
        std::string advice;
        Trial outcome = Trial::failed;
    };
    const auto tls = tried.tls ? tried.tls : transports::TlsContexts::trusting_anybody().value_or(nullptr);
    std::vector<Candidate> candidates{
        {{}, "it speaks memberlist's own transport; use neither --transport nor TLS"},
        {{Framing::dskit, nullptr},
         "it speaks dskit's transport; use --transport dskit" +
             std::string(tried.tls ? " without TLS" : "")}};
    if (tls) {
        candidates.push_back(
            {{Framing::dskit, tls}, "it speaks dskit's transport with TLS; use --transport dskit" + files});
        candidates.push_back(
            {{Framing::alertmanager, tls},
             "it speaks Alertmanager's transport; use --transport alertmanager-tls" + files});
    }
    timeout = std::min<Duration>(timeout, std::chrono::seconds(2));
    Trial http2 = Trial::failed;
    asio::io_context io;
    for (Candidate& candidate : candidates) {
        if (candidate.route.framing != tried.framing || candidate.route.tls != tried.tls)
            try_route_safely(io, addresses, config, candidate.route, timeout, candidate.outcome);
    }
    asio::co_spawn(io, try_http2(&io, addresses.front(), timeout, &http2), asio::detached);
    io.run_for(timeout);
    for (const Candidate& candidate : candidates) {
        if (candidate.outcome == Trial::answered) return candidate.advice;
        if (candidate.outcome == Trial::wants_certificate && !tried.tls)
            return "it speaks mutual TLS; for an Alertmanager, use --transport alertmanager-tls" + files;
    }
    return http2 == Trial::answered ? "it speaks HTTP/2, as gRPC and Alloy's ckit do, which is not supported"
                                    : "";
}

}  // namespace memberlist::tools
