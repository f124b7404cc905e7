#include "debug/stream_exchange.hpp"

#include <asio/buffer.hpp>
#include <asio/write.hpp>

#include "common/endpoints.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

StreamExchange::StreamExchange(asio::io_context& io, const frame::FrameConfig& config, Handlers handlers)
    : socket_(io),
      deadline_(io),
      handlers_(std::move(handlers)),
      cipher_(config.keyring, nonces_),
      writer_(config, cipher_),
      reader_(config, cipher_, frame::StreamRole::dialed) {}

void StreamExchange::start(std::vector<SocketAddress> addresses, Duration timeout) {
    deadline_.expires_after(timeout);
    deadline_.async_wait([self = shared_from_this()](std::error_code canceled) {
        if (canceled) return;
        self->close();
        self->handlers_.on_timeout();
    });
    connect(std::move(addresses));
}

// If all addresses fail, the first one says why. Hosts often have another that nobody can reach.
void StreamExchange::connect(std::vector<SocketAddress> addresses) {
    std::error_code ignored;
    socket_.close(ignored);
    const auto to = tcp_endpoint(addresses.front());
    addresses.erase(addresses.begin());
    socket_.async_connect(
        to, [self = shared_from_this(), others = std::move(addresses)](std::error_code error) mutable {
            if (!error) return self->write();
            if (!self->refusal_) self->refusal_ = error;
            if (others.empty() || self->is_over_) return self->fail(self->refusal_);
            self->connect(std::move(others));
        });
}

void StreamExchange::write() {
    std::error_code error;
    const auto own = socket_.local_endpoint(error);
    const Bytes message = handlers_.request(socket_address(own.address(), own.port()));
    if (const auto written = writer_.write(message, frame::StreamRole::dialed, stream_); !written)
        return fail(written.error());
    asio::async_write(socket_, asio::buffer(stream_),
                      [self = shared_from_this()](std::error_code failed, std::size_t) {
                          failed ? self->fail(failed) : self->read();
                      });
}

void StreamExchange::read() {
    piece_.resize(std::size_t{64} * 1024);
    socket_.async_read_some(
        asio::buffer(piece_), [self = shared_from_this()](std::error_code failed, std::size_t bytes) {
            if (failed == asio::error::eof)
                return self->fail({Errc::stream_closed, "the stream was closed without an answer"});
            if (failed) return self->fail(failed);
            self->on_read(BytesView(self->piece_).first(bytes));
        });
}

void StreamExchange::on_read(BytesView bytes) {
    auto message = reader_.feed(bytes);
    while (message && !message->has_value() && reader_.has_work()) message = reader_.feed({});
    // With a key, the reader refuses all plain text, but another program's says nothing about keys.
    if (!message && reader_.message_type() > static_cast<std::uint8_t>(wire::MessageType::error) &&
        message.error().code == Errc::not_encrypted)
        return fail({Errc::unknown_message_type, "the answer is not a message of memberlist"});
    if (!message) return fail(message.error());
    if (!message->has_value()) return read();
    if (const auto* error = std::get_if<wire::ErrorReply>(&**message))
        return fail({Errc::remote_error,
                     "remote error: " + render_text(error->error, error_bytes_shown, TextForm::quoted)});
    close();
    handlers_.on_answer(**message);
}

// After the deadline, on_timeout() has been called already.
void StreamExchange::fail(const Error& why) {
    if (is_over_) return;
    close();
    handlers_.on_failure(why);
}

void StreamExchange::close() {
    is_over_ = true;
    std::error_code ignored;
    socket_.close(ignored);
    deadline_.cancel();
}

}  // namespace memberlist::tools
