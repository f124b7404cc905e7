// The system's socket API, as far as all systems share it, and functions for the rest.
//
// Errors that these functions return compare equal to std::errc.
#pragma once

#ifdef _WIN32
// clang-format off
#include <winsock2.h>
#include <ws2tcpip.h>
// clang-format on
#undef SendMessage  // this macro of Windows collides with one of our names
#else
#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#endif

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "memberlist/bytes.hpp"

namespace memberlist::os {

#ifdef _WIN32
using Socket = SOCKET;
using TransferSize = int;
// Windows needs no flag, because prepare_for_datagrams() makes the socket non-blocking.
inline constexpr int without_waiting = 0;
#else
using Socket = int;
using TransferSize = std::size_t;
inline constexpr int without_waiting = MSG_DONTWAIT;
#endif
inline constexpr Socket no_socket = static_cast<Socket>(-1);

// Converts a system error number, which Asio would report in a category of its own, to a code that
// compares equal to std::errc.
std::error_code socket_error(int number);
std::error_code last_socket_error();

// A program that the process executes does not inherit the sockets of open_socket() and
// accept_socket(), because it would keep the port or the connection open. Both functions return
// `no_socket` after a failure.
Socket open_socket(int family, int type);
// `listening` must be non-blocking. A connection that has ended while it waited is no error: it is
// reported as no connection at all, with std::errc::operation_would_block.
Socket accept_socket(Socket listening, sockaddr_storage& peer, std::error_code& error);
void close_socket(Socket socket);

// Closes a socket, unless it is released.
class OwnedSocket {
public:
    explicit OwnedSocket(Socket socket) : socket_(socket) {}
    ~OwnedSocket() {
        if (socket_ != no_socket) close_socket(socket_);
    }
    OwnedSocket(const OwnedSocket&) = delete;
    OwnedSocket& operator=(const OwnedSocket&) = delete;

    Socket release() { return std::exchange(socket_, no_socket); }

private:
    Socket socket_;
};

// `address` is a sockaddr.
inline std::error_code bind_socket(Socket socket, const void* address, std::size_t size) {
    const int result = ::bind(socket, static_cast<const sockaddr*>(address), static_cast<socklen_t>(size));
    return result == 0 ? std::error_code() : last_socket_error();
}
inline std::error_code start_listening(Socket socket) {
    return ::listen(socket, SOMAXCONN) == 0 ? std::error_code() : last_socket_error();
}
// Returns the address to which the socket is bound, or all zeros after a failure.
inline sockaddr_storage local_address(Socket socket) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    return ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0 ? address
                                                                                    : sockaddr_storage{};
}

// The next two functions return no error: they fail only for a broken connection, which the next
// read reports.
inline void reset_on_close(Socket socket) {
    const linger at_once{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(socket, SOL_SOCKET, SO_LINGER, reinterpret_cast<const char*>(&at_once), sizeof at_once);
}
void end_writing(Socket socket);
// The next byte of a non-blocking stream, which stays unread. Absent if none has arrived.
inline std::optional<std::uint8_t> peek_byte(Socket socket) {
    char byte = 0;
    if (::recv(socket, &byte, 1, MSG_PEEK) != 1) return std::nullopt;
    return static_cast<std::uint8_t>(byte);
}

inline std::error_code set_option(Socket socket, int level, int name, int value) {
    const auto* const bytes = reinterpret_cast<const char*>(&value);
    return ::setsockopt(socket, level, name, bytes, sizeof value) == 0 ? std::error_code()
                                                                       : last_socket_error();
}
// Call this before bind(). Then, as in Go, a restarted node need not wait until its predecessor's
// connections leave TIME_WAIT, and no other socket can take the port.
std::error_code prepare_for_listening(Socket socket);
// Call this before bind(). Then no other socket can take the port, the largest datagram can be
// sent, and a peer's closed port is no error of the next read.
std::error_code prepare_for_datagrams(Socket socket);
// Call this before a bind() to port 0 that precedes connect(). Where the system can, it then
// chooses the local port only in connect(), when it knows the peer. Otherwise each connection
// reserves a port for all peers, for a minute.
std::error_code delay_port_choice(Socket socket);
// The next three functions are hints that save TCP segments and wake-ups, on systems that support
// them. Call this one before connect(): the last ACK of the handshake then travels with the first
// bytes.
void expect_to_speak_first(Socket socket);
// Call this before listen(): a connection is then reported only when its first bytes arrive, or
// after a second.
void accept_with_first_bytes(Socket socket);
// Bytes that do not fill a segment wait for more, or for the end of writing.
void fill_segments(Socket socket);
// Breaks the connection if what was written is not acknowledged in this time, where the system can.
std::error_code limit_unacknowledged(Socket socket, std::chrono::milliseconds time);

// --- streams ---
// Limits how long a blocking send may take. On Linux, the limit also holds for connecting.
std::error_code limit_sending(Socket socket, std::chrono::seconds time);
// Makes the socket non-blocking, and begins to connect it to `address`, which is a sockaddr. Once
// the socket is writable, connect_error() has the outcome.
std::error_code start_connecting(Socket socket, const void* address, std::size_t size);
inline std::error_code connect_error(Socket socket) {
    int number = 0;
    socklen_t size = sizeof number;
    const int result = ::getsockopt(socket, SOL_SOCKET, SO_ERROR, reinterpret_cast<char*>(&number), &size);
    return result == 0 ? socket_error(number) : last_socket_error();
}
// Both return the number of bytes, or -1. Signals neither interrupt them nor result from them.
std::ptrdiff_t send_some(Socket socket, BytesView bytes);
std::ptrdiff_t receive_some(Socket socket, std::span<std::uint8_t> room);
// Ends all calls that wait for this socket, on any thread.
void interrupt(Socket socket);
// As poll().
int await_sockets(std::span<pollfd> sockets, std::chrono::milliseconds time);

// --- datagrams ---
inline constexpr std::size_t datagrams_per_call_max = 16;
struct Datagram {
    sockaddr_storage peer;
    socklen_t peer_size;
    std::uint8_t* bytes;
    std::size_t size;
};
// These two functions receive or send some datagrams from the front of `datagrams`, return how
// many, and never wait. If they return zero, `error` says why. For receiving, the `bytes` of each
// datagram must point to `room` bytes; its other fields are filled in.
std::size_t receive_datagrams(Socket socket, std::span<Datagram> datagrams, std::size_t room,
                              std::error_code& error);
std::size_t send_datagrams(Socket socket, std::span<Datagram> datagrams, std::error_code& error);
// How many datagrams the system has dropped since the socket was opened, because its receive buffer
// was full. The count wraps around. Absent if the system does not tell.
std::optional<std::uint32_t> dropped_datagrams(Socket socket);
// Makes the system queue the errors that other hosts report for our datagrams. Returns false if it
// cannot. Each such error also makes the socket readable, and fails one call to send or receive.
bool queue_datagram_errors(Socket socket, int family);
enum class DatagramError : std::uint8_t { none, port_closed, other };
// Takes one error from the socket's error queue, and sets `peer` to the destination of the datagram
// that caused it.
DatagramError take_datagram_error(Socket socket, sockaddr_storage& peer);

// --- the host ---
struct InterfaceAddress {
    std::string name;
    sockaddr_storage address;
    bool has_carrier = true;
    unsigned prefix_bits = 0;
};
// The IPv4 and IPv6 addresses of all interfaces that are up.
std::vector<InterfaceAddress> interface_addresses();
// Zero if there is no such interface.
std::uint32_t interface_index(const std::string& name);

}  // namespace memberlist::os
