// Converts addresses to and from Asio's types, and resolves host names.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ip/udp.hpp>
#include <string>
#include <vector>

#include "memberlist/address.hpp"

namespace memberlist::tools {

asio::ip::udp::endpoint udp_endpoint(const SocketAddress& address);
asio::ip::tcp::endpoint tcp_endpoint(const SocketAddress& address);
SocketAddress socket_address(const asio::ip::address& ip, std::uint16_t port);

// Resolves "HOST", "HOST:PORT" or "[V6]:PORT" to the addresses of the host, at least one. IPv4
// comes first, because a node at 0.0.0.0 may not listen on IPv6. `default_port` applies if `text`
// has no port.
Result<std::vector<SocketAddress>> resolve(const std::string& text, std::uint16_t default_port = 7946);

// Splits a list of seeds at its commas. A node's name may have commas, too, so "a,b/host" is
// ambiguous. It stays one seed only if "a" cannot be a seed by itself: either "a" is not a valid
// host, or `requires_names` is set.
std::vector<std::string> split_seeds(std::string_view text, bool requires_names = false);

// Like resolve(), but accepts every form of a seed, and several seeds separated by commas. Fails if
// no seed has an address.
Result<std::vector<SocketAddress>> resolve_nodes(const std::string& text, std::uint16_t default_port);

}  // namespace memberlist::tools
