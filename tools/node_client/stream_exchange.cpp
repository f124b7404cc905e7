#include "node_client/stream_exchange.hpp"

#include <asio/co_spawn.hpp>

#include "memberlist/text.hpp"
#include "node_client/repeated_dial.hpp"

namespace memberlist::tools {

namespace {

// An Alertmanager that is mistaken for dskit reads our first four bytes as a little-endian length,
// and allocates that much (tls_connection.go read). Unless a label comes first, msgpack's longer
// form of a map makes the fourth byte zero, which turns 2.8 GB into 15 MB.
void widen_map_head(Bytes& message) {
    if (message.size() < 2 || (message[1] & 0xf0) != 0x80) return;
    Bytes widened{message[0], 0xde, 0, static_cast<std::uint8_t>(message[1] & 0x0f)};
    append(widened, BytesView(message).subspan(2));
    message = std::move(widened);
}

}  // namespace

StreamExchange::StreamExchange(asio::io_context& io, const frame::FrameConfig& config, Handlers handlers,
                               transports::Route route)
    : io_(io),
      route_(std::move(route)),
      handlers_(std::move(handlers)),
      cipher_(config.keyring, nonces_),
      writer_(config, cipher_),
      reader_(config, cipher_, frame::StreamRole::dialed) {}

void StreamExchange::start(std::vector<SocketAddress> addresses, Duration timeout) {
    asio::co_spawn(io_, run(shared_from_this(), std::move(addresses), timeout),
                   [](const std::exception_ptr& failure) {
                       if (failure) std::rethrow_exception(failure);
                   });
}

asio::awaitable<void> StreamExchange::run(std::shared_ptr<StreamExchange> self,
                                          std::vector<SocketAddress> addresses, Duration timeout) {
    const std::error_code refusal = co_await self->connect(std::move(addresses), timeout);
    Error why = refusal;
    if (!refusal) why = co_await self->converse();
    const bool is_late = self->link_->is_closed();
    self->link_->close();
    if (why.code) is_late ? self->handlers_.on_timeout() : self->handlers_.on_failure(why);
}

// Dials the addresses in turn. If all fail, returns the error of the first, because hosts often
// have a further address that nobody can reach.
asio::awaitable<std::error_code> StreamExchange::connect(std::vector<SocketAddress> addresses,
                                                         Duration timeout) {
    const auto left = [end = std::chrono::steady_clock::now() + timeout] {
        return end - std::chrono::steady_clock::now();
    };
    std::error_code first;
    for (const SocketAddress& address : addresses) {
        // Each address but the last gets a third of the remaining time, so that a silent address
        // leaves time for the others.
        const Duration share = &address == &addresses.back() ? left() : left() / 3;
        const std::error_code error = co_await dial(address, share);
        if (!error) {
            link_->expire_after(left());
            co_return error;
        }
        if (!first) first = error;
    }
    co_return first;
}

asio::awaitable<std::error_code> StreamExchange::dial(SocketAddress address, Duration timeout) {
    if (repeats_dials_) {
        const Dialed dialed = co_await dial_repeatedly(address, route_, timeout);
        link_ = dialed.link;
        co_return dialed.error;
    }
    link_ = std::make_shared<transports::Link>(io_.get_executor());
    link_->expire_after(timeout);
    co_return co_await link_->dial_stream(address, route_);
}

asio::awaitable<Error> StreamExchange::converse() {
    Bytes message = handlers_.request(link_->own_address());
    if (route_.tls && route_.framing == transports::Framing::dskit) widen_map_head(message);
    Bytes bytes;
    if (const auto written = writer_.write(message, frame::StreamRole::dialed, bytes); !written)
        co_return written.error();
    // A peer that refuses our TLS certificate sends the reason, and then closes the connection. So
    // with TLS, read even if writing fails.
    const std::error_code unsent = co_await link_->write(bytes);
    std::error_code error = route_.tls ? std::error_code() : unsent;
    while (!error) {
        bytes.clear();
        error = co_await link_->read(bytes);
        const Result<bool> is_answered = error ? Result<bool>(false) : take(bytes);
        if (!is_answered) co_return is_answered.error();
        if (*is_answered) co_return Error(Errc::ok);
    }
    co_return error == Errc::stream_closed ? Error(error, "the stream was closed without an answer")
                                           : Error(error);
}

Result<bool> StreamExchange::take(BytesView bytes) {
    auto message = reader_.feed(bytes);
    while (message && !message->has_value() && reader_.has_work()) message = reader_.feed({});
    if (!message && as_text(bytes).starts_with("HTTP/"))
        return Error{Errc::unknown_message_type, "it is an HTTP server"};
    // With a key, the reader refuses all plaintext as `not_encrypted`. If the type byte is not one
    // of memberlist's, the answer is from another program, and says nothing about keys.
    if (!message && reader_.message_type() > static_cast<std::uint8_t>(wire::MessageType::error) &&
        message.error().code == Errc::not_encrypted)
        return Error{Errc::unknown_message_type, "the answer is not a message of memberlist"};
    if (!message) return message.error();
    if (!message->has_value()) return false;
    if (const auto* error = std::get_if<wire::ErrorReply>(&**message))
        return Error{Errc::remote_error,
                     "remote error: " + render_text(error->error, error_bytes_shown, TextForm::quoted)};
    handlers_.on_answer(**message);
    return true;
}

}  // namespace memberlist::tools
