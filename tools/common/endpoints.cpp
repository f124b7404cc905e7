#include "common/endpoints.hpp"

#include <algorithm>

#include "transports/link.hpp"

namespace memberlist::tools {

asio::ip::udp::endpoint udp_endpoint(const SocketAddress& address) {
    return {tcp_endpoint(address).address(), address.port};
}

asio::ip::tcp::endpoint tcp_endpoint(const SocketAddress& address) {
    return transports::endpoint_of(address);
}

SocketAddress socket_address(const asio::ip::address& ip, std::uint16_t port) {
    return transports::address_of({ip, port});
}

Result<std::vector<SocketAddress>> resolve(asio::io_context& io, const std::string& text,
                                           std::uint16_t default_port) {
    const auto parts = HostPort::parse(text);
    if (!parts) return parts.error();
    asio::ip::udp::resolver resolver(io);
    std::error_code error;
    const auto found = resolver.resolve(parts->host, "", error);
    if (error || found.empty()) {
        return Error{Errc::resolve_failed, "cannot resolve '" + parts->host +
                                               "': " + (error ? error.message() : "the host has no address")};
    }
    std::vector<SocketAddress> addresses;
    for (const auto& entry : found)
        addresses.push_back(socket_address(entry.endpoint().address(), parts->port.value_or(default_port)));
    std::stable_partition(addresses.begin(), addresses.end(),
                          [](const SocketAddress& any) { return any.ip.is_v4(); });
    return addresses;
}

}  // namespace memberlist::tools
