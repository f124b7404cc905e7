#include "os/sockets.hpp"

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/time.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>

#include "os/service_records.hpp"

namespace memberlist::os {

namespace {

template <class Call>
std::ptrdiff_t uninterrupted(Call call) {
    for (;;) {
        const ssize_t result = call();
        if (result >= 0 || errno != EINTR) return result;
    }
}

// Sets the options that this system cannot set while it creates the socket.
Socket completed(Socket socket) {
    if (socket == no_socket) return socket;
#ifndef SOCK_CLOEXEC
    ::fcntl(socket, F_SETFD, FD_CLOEXEC);
#endif
#ifdef SO_NOSIGPIPE
    set_option(socket, SOL_SOCKET, SO_NOSIGPIPE, 1);  // Asio relies on it where it exists
#endif
    return socket;
}

}  // namespace

std::error_code socket_error(int number) { return {number, std::system_category()}; }
std::error_code last_socket_error() { return socket_error(errno); }

Socket open_socket(int family, int type) {
#ifdef SOCK_CLOEXEC
    type |= SOCK_CLOEXEC;
#endif
    return completed(::socket(family, type, 0));
}

Socket accept_socket(Socket listening, sockaddr_storage& peer, std::error_code& error) {
    auto* const address = reinterpret_cast<sockaddr*>(&peer);
    socklen_t size = sizeof peer;
#ifdef SOCK_CLOEXEC
    const Socket socket = ::accept4(listening, address, &size, SOCK_CLOEXEC);
#else
    const Socket socket = ::accept(listening, address, &size);
#endif
    if (socket != no_socket) {
        error = {};
        return completed(socket);
    }
    const bool is_transient = errno == ECONNABORTED || errno == EPROTO || errno == EINTR;
    error = socket_error(is_transient ? EWOULDBLOCK : errno);
    return no_socket;
}

void close_socket(Socket socket) { ::close(socket); }
void end_writing(Socket socket) { ::shutdown(socket, SHUT_WR); }

std::error_code prepare_for_listening(Socket socket) {
    return set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
}

// The BSDs refuse a datagram that exceeds the send buffer, which has 9 KiB at first.
std::error_code prepare_for_datagrams([[maybe_unused]] Socket socket) {
#ifdef __linux__
    return {};
#else
    return set_option(socket, SOL_SOCKET, SO_SNDBUF, 128 * 1024);
#endif
}

std::error_code delay_port_choice([[maybe_unused]] Socket socket) {
#ifdef IP_BIND_ADDRESS_NO_PORT
    return set_option(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
#else
    return {};
#endif
}

void expect_to_speak_first([[maybe_unused]] Socket socket) {
#ifdef TCP_QUICKACK
    set_option(socket, IPPROTO_TCP, TCP_QUICKACK, 0);
#endif
}

void accept_with_first_bytes([[maybe_unused]] Socket socket) {
#ifdef TCP_DEFER_ACCEPT
    set_option(socket, IPPROTO_TCP, TCP_DEFER_ACCEPT, 1);
#endif
}

void fill_segments([[maybe_unused]] Socket socket) {
#ifdef TCP_CORK
    set_option(socket, IPPROTO_TCP, TCP_CORK, 1);
#endif
}

std::error_code limit_unacknowledged([[maybe_unused]] Socket socket,
                                     [[maybe_unused]] std::chrono::milliseconds time) {
#ifdef TCP_USER_TIMEOUT
    const auto error = set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(time.count()));
    return error == std::errc::no_protocol_option ? std::error_code() : error;
#else
    return {};
#endif
}

std::error_code limit_sending(Socket socket, std::chrono::seconds time) {
    timeval limit{};
    limit.tv_sec = static_cast<decltype(limit.tv_sec)>(time.count());
    const bool is_set = ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0;
    return is_set ? std::error_code() : last_socket_error();
}

std::error_code start_connecting(Socket socket, const void* address, std::size_t size) {
    if (::fcntl(socket, F_SETFL, O_NONBLOCK) != 0) return last_socket_error();
    const int result = ::connect(socket, static_cast<const sockaddr*>(address), static_cast<socklen_t>(size));
    return result == 0 || errno == EINPROGRESS ? std::error_code() : last_socket_error();
}

std::ptrdiff_t send_some(Socket socket, BytesView bytes) {
    return uninterrupted([&] { return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL); });
}

std::ptrdiff_t receive_some(Socket socket, std::span<std::uint8_t> room) {
    return uninterrupted([&] { return ::recv(socket, room.data(), room.size(), 0); });
}

void interrupt(Socket socket) { ::shutdown(socket, SHUT_RDWR); }

int await_sockets(std::span<pollfd> sockets, std::chrono::milliseconds time) {
    return ::poll(sockets.data(), static_cast<nfds_t>(sockets.size()), static_cast<int>(time.count()));
}

namespace {

unsigned prefix_bits(const sockaddr* mask, int family) {
    if (mask == nullptr) return 0;
    const bool is_v4 = family == AF_INET;
    const std::size_t offset = is_v4 ? offsetof(sockaddr_in, sin_addr) : offsetof(sockaddr_in6, sin6_addr);
    const std::span bytes(reinterpret_cast<const std::uint8_t*>(mask) + offset, is_v4 ? 4U : 16U);
    unsigned bits = 0;
    for (const std::uint8_t byte : bytes) bits += static_cast<unsigned>(std::popcount(byte));
    return bits;
}

}  // namespace

std::vector<InterfaceAddress> interface_addresses() {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return {};
    const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(list, &::freeifaddrs);
    std::vector<InterfaceAddress> addresses;
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_UP) == 0) continue;
        const int family = entry->ifa_addr->sa_family;
        if (family != AF_INET && family != AF_INET6) continue;
        addresses.push_back({entry->ifa_name,
                             {},
                             (entry->ifa_flags & IFF_RUNNING) != 0,
                             prefix_bits(entry->ifa_netmask, family)});
        std::memcpy(&addresses.back().address, entry->ifa_addr,
                    family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    }
    return addresses;
}

std::uint32_t interface_index(const std::string& name) { return ::if_nametoindex(name.c_str()); }

const char* hosts_file() { return "/etc/hosts"; }

}  // namespace memberlist::os
