// Socket: a TCP socket of the RPC, which closes when it is destroyed.
#pragma once

#include <utility>

#include "memberlist/bytes.hpp"
#include "os/sockets.hpp"

namespace memberlist::serf::rpc {

class Socket {
public:
    // `descriptor`: os::no_socket if there is none.
    explicit Socket(os::Socket descriptor) : descriptor_(descriptor) {}
    ~Socket() { close(); }
    Socket(Socket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, os::no_socket)) {}
    Socket& operator=(Socket&&) = delete;

    os::Socket descriptor() const { return descriptor_; }
    bool is_open() const { return descriptor_ != os::no_socket; }
    void close();
    // Ends all calls that wait for this socket, on any thread.
    void wake() const;
    // Blocks until all bytes are sent. Returns false, with errno set, if the connection is closed
    // or the socket's send timeout expires.
    bool send(BytesView bytes) const;

private:
    os::Socket descriptor_;
};

}  // namespace memberlist::serf::rpc
