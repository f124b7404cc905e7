#include "doctor/other_program.hpp"

#include <algorithm>
#include <array>
#include <asio/connect.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>
#include <memory>

#include "node_client/endpoints.hpp"
#include "wire/message.hpp"

namespace memberlist::tools {

namespace {

// The handshake of Serf's RPC, {"Command": "handshake", "Seq": 1} {"Version": 1} in msgpack. The
// empty line after it makes servers of text protocols complain instead of waiting for more.
constexpr std::string_view greeting =
    "\x82\xa7"
    "Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01\r\n\r\n";

std::string program_behind(std::string_view answer) {
    if (answer.empty()) return {};
    // A memberlist node answers with an error message, which may be compressed or encrypted.
    using Type = wire::MessageType;
    const auto type = static_cast<Type>(answer.front());
    if (type == Type::error || type == Type::compress || type == Type::encrypt) return {};
    const auto has = [&](std::string_view word) { return answer.find(word) != std::string_view::npos; };
    // Some servers answer an invalid request line with a page and no headers.
    if (answer.starts_with("HTTP/") || answer.starts_with("<!DOCTYPE")) return "it is an HTTP server";
    if (has("\xa3Seq") && has("\245Error")) return "it is the RPC port of a Serf agent";
    return "it speaks another protocol";
}

}  // namespace

asio::awaitable<std::string> recognize_other_program(asio::io_context& io,
                                                     std::vector<SocketAddress> addresses, Duration timeout) {
    std::vector<asio::ip::tcp::endpoint> endpoints(addresses.size());
    std::transform(addresses.begin(), addresses.end(), endpoints.begin(), tcp_endpoint);
    const auto socket = std::make_shared<asio::ip::tcp::socket>(io);
    asio::steady_timer deadline(io, timeout);
    deadline.async_wait([socket](std::error_code error) { socket->close(error); });
    std::error_code error;
    auto token = asio::redirect_error(asio::use_awaitable, error);
    co_await asio::async_connect(*socket, endpoints, token);
    if (error) co_return std::string();
    // Read even if this write fails: the server may have sent a banner before it closed the
    // connection.
    co_await asio::async_write(*socket, asio::buffer(greeting), token);
    std::array<char, 256> answer{};
    const std::size_t size = co_await socket->async_read_some(asio::buffer(answer), token);
    co_return program_behind(std::string_view(answer.data(), size));
}

}  // namespace memberlist::tools
