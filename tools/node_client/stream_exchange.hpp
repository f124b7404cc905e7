// StreamExchange: dials a node, sends one message and waits for the answer, as nodes do with each
// other. It does not join the cluster.
//
// It keeps itself alive until it is over. Single-threaded: everything happens on the thread that
// runs `io`.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "frame/stream_reader.hpp"
#include "frame/stream_writer.hpp"
#include "memberlist/time.hpp"
#include "node_client/nonces.hpp"
#include "transports/link.hpp"

namespace memberlist::tools {

// The largest state of an application that the doctor and memberlist-debug-members read.
inline constexpr std::size_t tool_state_bytes_max = std::size_t{256} << 20;

class StreamExchange : public std::enable_shared_from_this<StreamExchange> {
public:
    struct Handlers {
        /// Returns the message to send. `own` is the address of our socket.
        std::function<Bytes(const SocketAddress& own)> request;
        /// Takes the answer, whose views are valid during the call. It is never an ERROR message.
        std::function<void(const wire::StreamMessage& answer)> on_answer;
        /// Takes the reason why there is no answer: `stream_closed` if the peer closed the stream
        /// without one, `remote_error` if it answered with an error, or any error of the system, of
        /// TLS or of StreamReader.
        std::function<void(const Error& why)> on_failure;
        /// Called if the timeout passes without an answer.
        std::function<void()> on_timeout = [] {};
    };

    // `config` must outlive the exchange.
    StreamExchange(asio::io_context& io, const frame::FrameConfig& config, Handlers handlers,
                   transports::Route route = {});

    // Makes start() use dial_repeatedly(), for a caller to which silence is evidence.
    void repeat_dials() { repeats_dials_ = true; }
    // Tries the addresses of the node in turn until one accepts the connection. Call it once.
    // Exactly one of `on_answer`, `on_failure` and `on_timeout` is then called, once.
    void start(std::vector<SocketAddress> addresses, Duration timeout);

private:
    static asio::awaitable<void> run(std::shared_ptr<StreamExchange> self,
                                     std::vector<SocketAddress> addresses, Duration timeout);
    asio::awaitable<std::error_code> connect(std::vector<SocketAddress> addresses, Duration timeout);
    asio::awaitable<std::error_code> dial(SocketAddress address, Duration timeout);
    asio::awaitable<Error> converse();
    Result<bool> take(BytesView bytes);

    asio::io_context& io_;
    const transports::Route route_;
    bool repeats_dials_ = false;
    std::shared_ptr<transports::Link> link_;
    Handlers handlers_;
    Nonces nonces_;
    security::MessageCipher cipher_;
    frame::StreamWriter writer_;
    frame::StreamReader reader_;
};

}  // namespace memberlist::tools
