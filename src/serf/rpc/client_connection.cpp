#include "serf/rpc/client_connection.hpp"

#include <algorithm>
#include <array>

#include "memberlist/address.hpp"
#include "os/raw_address.hpp"

namespace memberlist::serf::rpc {

namespace {

constexpr std::uint16_t usual_port = 7373;   // as in Go
constexpr std::size_t waiting_max = 65'536;  // the most stream records that may wait to be read

Socket connect(const SocketAddress& address) {
    constexpr std::chrono::seconds limit{10};  // as in Go
    const int family = os::address_family(address.ip);
    const auto raw = os::to_raw(address, family);
    Socket socket(os::open_socket(family, SOCK_STREAM));
    const os::Socket native = socket.descriptor();
    if (!raw || !socket.is_open() || os::limit_sending(native, limit) ||
        os::set_option(native, IPPROTO_TCP, TCP_NODELAY, 1) ||
        os::set_option(native, SOL_SOCKET, SO_KEEPALIVE, 1) ||
        ::connect(native, reinterpret_cast<const sockaddr*>(&raw->storage), raw->size) != 0)
        socket.close();
    return socket;
}

}  // namespace

Result<std::unique_ptr<ClientConnection>> ClientConnection::open(const std::string& address) {
    const auto parts = HostPort::parse(address);
    if (!parts) return parts.error();
    const std::uint16_t port = parts->port.value_or(usual_port);
    const auto found = os::look_up_host(parts->host, port);
    if (!found) return Error{Errc::resolve_failed, parts->host + ": " + found.error().detail};
    for (const SocketAddress& candidate : *found) {
        if (Socket socket = connect(candidate); socket.is_open())
            return std::unique_ptr<ClientConnection>(new ClientConnection(std::move(socket)));
    }
    return Error{Errc::no_response,
                 "no agent accepts connections at " + parts->host + ':' + std::to_string(port)};
}

Result<ClientConnection::Reply> ClientConnection::call(std::string_view command, const Value& body,
                                                       bool has_body) {
    if (!socket_.send(request(++last_request_, command, body))) return Errc::stream_closed;
    for (;;) {
        const auto header = receive();
        if (!header) return header.error();
        if (number_of<std::uint64_t>(*header, "Seq") != last_request_) {
            if (auto kept = keep_record(*header); !kept) return kept.error();
            continue;
        }
        Reply reply{text_of(*header, "Error"), nullptr};
        // Go's agent sends a body with most errors, but not if it did not look at the request.
        const bool is_refused = reply.error == "Authentication required" ||
                                reply.error == "Handshake required" || reply.error == "Unsupported command";
        if (!has_body || is_refused) return reply;
        auto received = receive();
        if (!received) return received.error();
        reply.body = std::move(*received);
        return reply;
    }
}

void ClientConnection::forget(std::uint64_t stream) {
    std::erase(streams_, stream);
    std::erase_if(waiting_, [&](const Record& record) { return record.stream == stream; });
}

Result<Value> ClientConnection::next(std::uint64_t stream) {
    for (;;) {
        const auto waiting = std::find_if(waiting_.begin(), waiting_.end(),
                                          [&](const Record& record) { return record.stream == stream; });
        if (waiting != waiting_.end()) {
            Value body = std::move(waiting->body);
            waiting_.erase(waiting);
            return body;
        }
        const auto header = receive();
        if (!header) return header.error();
        if (auto kept = keep_record(*header); !kept) return kept.error();
    }
}

// A header that does not belong to the reply to a request begins a record of a stream. Reads the
// record's body, and keeps it if the stream is expected.
Result<void> ClientConnection::keep_record(const Value& header) {
    const auto stream = number_of<std::uint64_t>(header, "Seq");
    auto body = receive();
    if (!body) return body.error();
    const bool is_expected = std::find(streams_.begin(), streams_.end(), stream) != streams_.end();
    if (!is_expected) return {};
    if (waiting_.size() >= waiting_max)
        return Error{Errc::limit_exceeded,
                     "more than " + std::to_string(waiting_max) + " records wait to be read"};
    waiting_.push_back({stream, std::move(*body)});
    return {};
}

Result<Value> ClientConnection::receive() {
    std::array<std::uint8_t, 16'384> buffer{};
    for (Value value;;) {
        const Errc read = input_.next(value);
        if (read == Errc::ok) return value;
        if (read != Errc::truncated) return Error{read, "the peer does not speak Serf's RPC"};
        const auto bytes = os::receive_some(socket_.descriptor(), buffer);
        if (bytes <= 0) return Errc::stream_closed;
        input_.add(BytesView(buffer).first(static_cast<std::size_t>(bytes)));
    }
}

}  // namespace memberlist::serf::rpc
