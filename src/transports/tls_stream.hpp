// TlsStream: runs TLS over a connected socket.
//
// Asio's ssl::stream calls OpenSSL from handlers of its own, which no TlsUse can cover. This class
// lets OpenSSL work only on memory, in steps that never wait, and moves the bytes itself.
//
// Errors: those of the socket, a TlsErrc, tls_has_ended(), or `stream_closed` for the peer's
// close_notify. One read and one write may run at a time. No call returns before the executor has
// had a turn.
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <asio/awaitable.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <span>

#include "memberlist/bytes.hpp"
#include "transports/tls_use.hpp"

namespace memberlist::transports {

class TlsStream {
public:
    // Takes ownership of `connection`, which must already be set up as a client or a server. Needs
    // a TlsUse. `socket` must outlive the stream.
    TlsStream(asio::ip::tcp::socket& socket, SSL* connection);

    asio::awaitable<std::error_code> shake_hands();
    // Stores at least one byte in `room`, and their number in `bytes`.
    asio::awaitable<std::error_code> read(std::span<std::uint8_t> room, std::size_t& bytes);
    asio::awaitable<std::error_code> write(BytesView bytes);

    bool has_heard_peer() const { return has_heard_peer_; }
    SSL& connection() const { return *connection_; }

private:
    struct Step {
        std::error_code error = {};
        bool needs_input = false;
        bool has_output = false;
    };

    // `call` is one of OpenSSL's functions on the connection, and returns 1 when it is done.
    template <class Call>
    asio::awaitable<std::error_code> complete(Call call);
    template <class Call>
    Step take_step(Call call);
    std::error_code failure_of(int kind) const;
    asio::awaitable<std::error_code> send_output();
    asio::awaitable<std::error_code> receive_input();
    asio::awaitable<void> await_other_call();

    static void free_connection(SSL* connection);

    asio::ip::tcp::socket& socket_;
    const std::unique_ptr<SSL, FreeUnlessEnded<free_connection>> connection_;
    std::array<std::uint8_t, 17 * 1024> input_{};  // has room for the largest record
    // The number of bytes in `input_` that OpenSSL has not been given yet.
    std::size_t input_bytes_ = 0;
    // TLS records that wait to be sent.
    Bytes output_;
    // The TLS records that the socket is writing now, if any.
    Bytes sending_;
    // Wakes a call that waits for the socket: never expires, but is canceled after each read and
    // write.
    asio::steady_timer turn_;
    std::error_code send_error_;
    bool is_receiving_ = false;
    // The peer has refused our certificate. We remember that, because OpenSSL reports the peer's
    // alert to only one call.
    bool is_refused_ = false;
    bool has_heard_peer_ = false;
};

}  // namespace memberlist::transports
