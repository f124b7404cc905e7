// Sends and receives many datagrams in one system call, with sendmmsg() and recvmmsg().
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "os/sockets.hpp"

namespace memberlist::os {

namespace {

class Headers {
public:
    // For receiving, `room` is the capacity of each datagram's buffer. For sending, it is zero, and
    // each datagram's own size is used.
    Headers(std::span<Datagram> datagrams, std::size_t room)
        : count_(static_cast<unsigned>(std::min(datagrams.size(), datagrams_per_call_max))) {
        for (std::size_t i = 0; i < count_; ++i) {
            Datagram& datagram = datagrams[i];
            vectors_[i] = {datagram.bytes, room > 0 ? room : datagram.size};
            headers_[i] = {};
            headers_[i].msg_hdr.msg_name = &datagram.peer;
            headers_[i].msg_hdr.msg_namelen = room > 0 ? sizeof datagram.peer : datagram.peer_size;
            headers_[i].msg_hdr.msg_iov = &vectors_[i];
            headers_[i].msg_hdr.msg_iovlen = 1;
        }
    }

    mmsghdr* data() { return headers_.data(); }
    unsigned count() const { return count_; }

private:
    const unsigned count_;
    std::array<iovec, datagrams_per_call_max> vectors_;
    std::array<mmsghdr, datagrams_per_call_max> headers_;
};

std::size_t count_or_error(int result, std::error_code& error) {
    error = result < 0 ? last_socket_error() : std::error_code();
    return static_cast<std::size_t>(std::max(result, 0));
}

}  // namespace

std::size_t receive_datagrams(Socket socket, std::span<Datagram> datagrams, std::size_t room,
                              std::error_code& error) {
    Headers headers(datagrams, room);
    const std::size_t count =
        count_or_error(::recvmmsg(socket, headers.data(), headers.count(), without_waiting, nullptr), error);
    for (std::size_t i = 0; i < count; ++i) {
        datagrams[i].peer_size = headers.data()[i].msg_hdr.msg_namelen;
        datagrams[i].size = headers.data()[i].msg_len;
    }
    return count;
}

std::size_t send_datagrams(Socket socket, std::span<Datagram> datagrams, std::error_code& error) {
    Headers headers(datagrams, 0);
    return count_or_error(::sendmmsg(socket, headers.data(), headers.count(), without_waiting), error);
}

// SO_MEMINFO returns an array of counters. linux/sock_diag.h, which not every toolchain has, calls
// the index of the drop counter SK_MEMINFO_DROPS. Linux has the option since 4.12.
std::optional<std::uint32_t> dropped_datagrams([[maybe_unused]] Socket socket) {
#ifdef SO_MEMINFO
    constexpr std::size_t drops = 8;
    std::array<std::uint32_t, drops + 1> counters{};
    socklen_t size = sizeof counters;
    if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, counters.data(), &size) == 0 && size == sizeof counters)
        return counters[drops];
#endif
    return std::nullopt;
}

// An IPv6 socket may carry IPv4, too, so it needs the options of both families.
bool queue_datagram_errors(Socket socket, int family) {
    const bool has_v4 = !set_option(socket, IPPROTO_IP, IP_RECVERR, 1);
    const bool has_v6 = family == AF_INET6 && !set_option(socket, IPPROTO_IPV6, IPV6_RECVERR, 1);
    return has_v4 || has_v6;
}

// The only control message is a sock_extended_err, which begins with the error's number (ip(7)).
DatagramError take_datagram_error(Socket socket, sockaddr_storage& peer) {
    alignas(cmsghdr) std::array<std::uint8_t, 128> control{};
    msghdr header{};
    header.msg_name = &peer;
    header.msg_namelen = sizeof peer;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
    if (::recvmsg(socket, &header, MSG_ERRQUEUE | without_waiting) < 0) return DatagramError::none;
    std::uint32_t number = 0;
    std::memcpy(&number, control.data() + CMSG_LEN(0), sizeof number);
    return number == ECONNREFUSED ? DatagramError::port_closed : DatagramError::other;
}

}  // namespace memberlist::os
