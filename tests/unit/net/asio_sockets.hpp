// For tests that use Asio's sockets beside those of net.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstring>

#include "base/assert.hpp"
#include "memberlist/asio.hpp"
#include "net/bound_sockets.hpp"
#include "os/raw_address.hpp"

namespace memberlist::net {

inline asio::ip::tcp::endpoint to_tcp_endpoint(const SocketAddress& address) {
    const auto raw = os::to_raw(address, os::address_family(address.ip));
    MEMBERLIST_ASSERT(raw.has_value());
    asio::ip::tcp::endpoint endpoint;
    const auto size = static_cast<std::size_t>(raw->size);
    std::memcpy(endpoint.data(), &raw->storage, size);
    endpoint.resize(size);
    return endpoint;
}

inline Strand strand_of(asio::io_context& context) {
    return {memberlist::Executor(context.get_executor()).scheduler().make_reactor(),
            Strand::Thread::applications};
}

// Both sockets of a node, on a free port of loopback.
inline BoundSockets bind_to_loopback(const Strand& strand) {
    return bind_sockets(strand, SocketAddress::parse("127.0.0.1:0").value()).value();
}

}  // namespace memberlist::net
