// Sends and receives one datagram per system call, with sendto() and recvfrom().
#include "os/sockets.hpp"

namespace memberlist::os {

std::size_t receive_datagrams(Socket socket, std::span<Datagram> datagrams, std::size_t room,
                              std::error_code& error) {
    std::size_t count = 0;
    error.clear();
    for (Datagram& datagram : datagrams) {
        datagram.peer_size = sizeof datagram.peer;
        const auto size =
            ::recvfrom(socket, reinterpret_cast<char*>(datagram.bytes), static_cast<TransferSize>(room),
                       without_waiting, reinterpret_cast<sockaddr*>(&datagram.peer), &datagram.peer_size);
        if (size < 0 && count == 0) error = last_socket_error();
        if (size < 0) break;
        datagram.size = static_cast<std::size_t>(size);
        ++count;
    }
    return count;
}

std::size_t send_datagrams(Socket socket, std::span<Datagram> datagrams, std::error_code& error) {
    const Datagram& first = datagrams.front();
    const auto sent =
        ::sendto(socket, reinterpret_cast<const char*>(first.bytes), static_cast<TransferSize>(first.size),
                 without_waiting, reinterpret_cast<const sockaddr*>(&first.peer), first.peer_size);
    error = sent < 0 ? last_socket_error() : std::error_code();
    return error ? 0 : 1;
}

std::optional<std::uint32_t> dropped_datagrams(Socket /*socket*/) { return std::nullopt; }
bool queue_datagram_errors(Socket /*socket*/, int /*family*/) { return false; }
DatagramError take_datagram_error(Socket /*socket*/, sockaddr_storage& /*peer*/) {
    return DatagramError::none;
}

}  // namespace memberlist::os
