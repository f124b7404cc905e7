#include "transports/tls_stream.hpp"

#include <openssl/err.h>

#include <asio/post.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>
#include <new>
#include <utility>

#include "transports/tls_contexts.hpp"

namespace memberlist::transports {

namespace {

int peek(SSL* connection) {
    std::uint8_t byte = 0;
    return SSL_peek(connection, &byte, 1);
}

}  // namespace

TlsStream::TlsStream(asio::ip::tcp::socket& socket, SSL* connection)
    : socket_(socket),
      connection_(connection),
      turn_(socket.get_executor(), asio::steady_timer::time_point::max()) {
    // With partial writes, each write makes only one TLS record, which bounds `output_`.
    SSL_set_mode(connection, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
    SSL_set_bio(connection, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
}

// Pretends that we have sent a TLS close_notify, because OpenSSL forgets the session of a
// connection that ends without one.
void TlsStream::free_connection(SSL* connection) {
    SSL_set_shutdown(connection, SSL_SENT_SHUTDOWN);
    SSL_free(connection);
}

template <class Call>
TlsStream::Step TlsStream::take_step(Call call) {
    const TlsUse use;
    if (!use) return {.error = tls_has_ended()};
    if (is_refused_) return {.error = TlsErrc::refused_by_peer};
    const Step no_memory{.error = std::make_error_code(std::errc::not_enough_memory)};
    BIO* const from_peer = SSL_get_rbio(connection_.get());
    BIO* const to_peer = SSL_get_wbio(connection_.get());
    if (from_peer == nullptr || to_peer == nullptr) return no_memory;
    const auto arrived = static_cast<int>(std::exchange(input_bytes_, 0));
    if (arrived > 0 && BIO_write(from_peer, input_.data(), arrived) != arrived) return no_memory;

    ERR_clear_error();
    const int kind = SSL_get_error(connection_.get(), call(connection_.get()));
    Step step{.error = failure_of(kind), .needs_input = kind == SSL_ERROR_WANT_READ};
    is_refused_ = step.error == TlsErrc::refused_by_peer;

    const std::size_t made = BIO_ctrl_pending(to_peer);
    if (made == 0) return step;
    output_.resize(output_.size() + made);
    const auto wanted = static_cast<int>(made);
    if (BIO_read(to_peer, std::span(output_).last(made).data(), wanted) != wanted) return no_memory;
    step.has_output = true;
    return step;
}

std::error_code TlsStream::failure_of(int kind) const {
    if (kind == SSL_ERROR_NONE || kind == SSL_ERROR_WANT_READ) return {};
    if (kind == SSL_ERROR_ZERO_RETURN) return Errc::stream_closed;
    // An OpenSSL call that is under way when OpenSSL's cleanup at exit begins can fail anywhere, so
    // report the cleanup as the cause.
    if (!TlsUse()) return tls_has_ended();
    const unsigned long cause = ERR_get_error();
    if (cause == 0) return Errc::stream_closed;
    return tls_failure(*connection_, cause);
}

// Repeats the OpenSSL call until it is done, and moves bytes to and from the socket in between. A
// call that fails may have a TLS alert for the peer, so its output is sent first.
template <class Call>
asio::awaitable<std::error_code> TlsStream::complete(Call call) {
    for (bool is_first = true;; is_first = false) {
        const Step step = take_step(call);
        std::error_code error;
        if (step.has_output) {
            error = co_await send_output();
        } else if (is_first && !step.needs_input) {
            co_await asio::post(socket_.get_executor(), asio::use_awaitable);
        }
        if (step.error) co_return step.error;
        if (step.needs_input && !step.has_output) error = co_await receive_input();
        if (error || !step.needs_input) co_return error;
    }
}

asio::awaitable<void> TlsStream::await_other_call() {
    std::error_code canceled;
    co_await turn_.async_wait(asio::redirect_error(asio::use_awaitable, canceled));
}

// Reads bytes from the socket for OpenSSL. Even a TLS write can need them, if an earlier read has
// received only half of a late handshake message.
asio::awaitable<std::error_code> TlsStream::receive_input() {
    std::error_code error;
    if (is_receiving_) {
        co_await await_other_call();
        co_return error;
    }
    is_receiving_ = true;
    try {
        input_bytes_ = co_await socket_.async_read_some(asio::buffer(input_),
                                                        asio::redirect_error(asio::use_awaitable, error));
    } catch (const std::bad_alloc&) {
        error = asio::error::no_memory;
    }
    is_receiving_ = false;
    turn_.cancel();
    if (!error) has_heard_peer_ = true;
    co_return error;
}

// Writes OpenSSL's output to the socket, one write at a time: a TLS read can produce output, too,
// and records must leave in the order in which they were made.
asio::awaitable<std::error_code> TlsStream::send_output() {
    while (!sending_.empty()) co_await await_other_call();
    if (send_error_ || output_.empty()) co_return send_error_;
    sending_.swap(output_);
    try {
        co_await asio::async_write(socket_, asio::buffer(sending_),
                                   asio::redirect_error(asio::use_awaitable, send_error_));
    } catch (const std::bad_alloc&) {
        send_error_ = asio::error::no_memory;
    }
    sending_.clear();
    turn_.cancel();
    co_return send_error_;
}

asio::awaitable<std::error_code> TlsStream::shake_hands() { return complete(SSL_do_handshake); }

asio::awaitable<std::error_code> TlsStream::read(std::span<std::uint8_t> room, std::size_t& bytes) {
    return complete([room, &bytes](SSL* connection) {
        return SSL_read_ex(connection, room.data(), room.size(), &bytes);
    });
}

asio::awaitable<std::error_code> TlsStream::write(BytesView bytes) {
    if (bytes.empty()) co_await asio::post(socket_.get_executor(), asio::use_awaitable);
    const auto write_record = [&bytes](SSL* connection) {
        std::size_t written = 0;
        const int result = SSL_write_ex(connection, bytes.data(), bytes.size(), &written);
        if (result == 1) bytes = bytes.subspan(written);
        return result;
    };
    std::error_code error;
    while (!error && !bytes.empty()) error = co_await complete(write_record);
    if (error != asio::error::connection_reset && error != asio::error::broken_pipe) co_return error;
    // In TLS 1.3, a client writes before the server has judged its certificate. The alert of a
    // server that has hung up then still waits in the input.
    const std::error_code alert = co_await complete(peek);
    co_return alert == TlsErrc::refused_by_peer ? alert : error;
}

}  // namespace memberlist::transports
