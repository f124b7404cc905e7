#include "os/sockets.hpp"

// clang-format off
#include <mswsock.h>
#include <iphlpapi.h>
// clang-format on

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>

#include "os/service_records.hpp"

namespace memberlist::os {

namespace {

// Initializes Winsock once. Asio does so only for its own sockets.
bool is_started() {
    static const bool has_started = [] {
        WSADATA ignored;
        return ::WSAStartup(MAKEWORD(2, 2), &ignored) == 0;
    }();
    return has_started;
}
// Initialize Winsock at startup, because name lookups need it before any socket is opened.
[[maybe_unused]] const bool is_started_early = is_started();

int transfer_size(std::size_t bytes) {
    return static_cast<int>(std::min<std::size_t>(bytes, std::numeric_limits<int>::max()));
}

std::error_code turn_off(Socket socket, DWORD feature) {
    BOOL is_on = FALSE;
    DWORD ignored = 0;
    const int result =
        ::WSAIoctl(socket, feature, &is_on, sizeof is_on, nullptr, 0, &ignored, nullptr, nullptr);
    return result == 0 ? std::error_code() : last_socket_error();
}

// Calls `visit` with each adapter and the name that people know it by.
template <class Visit>
void for_each_adapter(Visit visit) {
    constexpr ULONG flags = GAA_FLAG_SKIP_ANYCAST | GAA_FLAG_SKIP_MULTICAST | GAA_FLAG_SKIP_DNS_SERVER;
    std::vector<IP_ADAPTER_ADDRESSES> list;
    ULONG bytes = 16 * 1024;
    ULONG result = ERROR_BUFFER_OVERFLOW;
    for (int tries = 0; tries < 4 && result == ERROR_BUFFER_OVERFLOW; ++tries) {
        list.resize(bytes / sizeof(IP_ADAPTER_ADDRESSES) + 1);
        result = ::GetAdaptersAddresses(AF_UNSPEC, flags, nullptr, list.data(), &bytes);
    }
    for (const auto* adapter = list.data(); result == NO_ERROR && adapter != nullptr;
         adapter = adapter->Next) {
        std::array<char, 1'024> name{};
        ::WideCharToMultiByte(CP_UTF8, 0, adapter->FriendlyName, -1, name.data(),
                              static_cast<int>(name.size() - 1), nullptr, nullptr);
        visit(*adapter, std::string(name.data()));
    }
}

struct Meaning {
    int number;
    std::errc condition;
    const char* text;
};

constexpr Meaning meanings[] = {
    {WSAEACCES, std::errc::permission_denied, "Permission denied"},
    {WSAEADDRINUSE, std::errc::address_in_use, "Address already in use"},
    {WSAEADDRNOTAVAIL, std::errc::address_not_available, "Cannot assign requested address"},
    {WSAEAFNOSUPPORT, std::errc::address_family_not_supported, "Address family not supported"},
    {WSAECONNABORTED, std::errc::connection_aborted, "Connection aborted"},
    {WSAECONNREFUSED, std::errc::connection_refused, "Connection refused"},
    {WSAECONNRESET, std::errc::connection_reset, "Connection reset by peer"},
    {WSAEHOSTUNREACH, std::errc::host_unreachable, "No route to host"},
    {WSAEINTR, std::errc::interrupted, "Interrupted system call"},
    {WSAEMFILE, std::errc::too_many_files_open, "Too many open files"},
    {WSAEMSGSIZE, std::errc::message_size, "Message too long"},
    {WSAENETUNREACH, std::errc::network_unreachable, "Network is unreachable"},
    {WSAENOBUFS, std::errc::no_buffer_space, "No buffer space available"},
    {WSAETIMEDOUT, std::errc::timed_out, "Connection timed out"},
    {WSAEWOULDBLOCK, std::errc::operation_would_block, "Operation would block"},
    {ERROR_OPERATION_ABORTED, std::errc::operation_canceled, "Operation canceled"},
};

// Not every standard library knows what Winsock's numbers mean, or has words for their std::errc.
class WinsockCategory final : public std::error_category {
public:
    const char* name() const noexcept override { return "winsock"; }
    std::string message(int number) const override {
        const auto* const known = std::ranges::find(meanings, number, &Meaning::number);
        return known != std::end(meanings) ? known->text : std::system_category().message(number);
    }
    std::error_condition default_error_condition(int number) const noexcept override {
        const auto* const known = std::ranges::find(meanings, number, &Meaning::number);
        return known != std::end(meanings) ? known->condition : std::error_condition(number, *this);
    }
};

}  // namespace

std::error_code socket_error(int number) {
    // Never destroyed: a node may still run while the process exits.
    static const WinsockCategory& category = *new WinsockCategory;
    return {number, category};
}

std::error_code last_socket_error() { return socket_error(::WSAGetLastError()); }

Socket open_socket(int family, int type) {
    if (!is_started()) return no_socket;
    return ::WSASocketW(family, type, 0, nullptr, 0, WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
}

Socket accept_socket(Socket listening, sockaddr_storage& peer, std::error_code& error) {
    int size = sizeof peer;
    const Socket socket = ::accept(listening, reinterpret_cast<sockaddr*>(&peer), &size);
    if (socket != no_socket) {
        error = {};
        ::SetHandleInformation(reinterpret_cast<HANDLE>(socket), HANDLE_FLAG_INHERIT, 0);
        return socket;
    }
    const int number = ::WSAGetLastError();
    error = socket_error(number == WSAECONNRESET || number == WSAECONNABORTED ? WSAEWOULDBLOCK : number);
    return no_socket;
}

void close_socket(Socket socket) { ::closesocket(socket); }
void end_writing(Socket socket) { ::shutdown(socket, SD_SEND); }

// Sets no option on Windows: SO_REUSEADDR would let two sockets share the port, and
// SO_EXCLUSIVEADDRUSE would keep a restarted node from binding it.
std::error_code prepare_for_listening(Socket) { return {}; }

std::error_code prepare_for_datagrams(Socket socket) {
    constexpr DWORD reports_closed_ports = IOC_IN | IOC_VENDOR | 12;     // SIO_UDP_CONNRESET
    constexpr DWORD reports_expired_packets = IOC_IN | IOC_VENDOR | 15;  // SIO_UDP_NETRESET
    u_long is_on = 1;
    if (::ioctlsocket(socket, static_cast<long>(FIONBIO), &is_on) != 0) return last_socket_error();
    if (const auto error = turn_off(socket, reports_closed_ports)) return error;
    // Ignore a failure, because not every system has this option.
    static_cast<void>(turn_off(socket, reports_expired_packets));
    return set_option(socket, SOL_SOCKET, SO_EXCLUSIVEADDRUSE, 1);
}

std::error_code delay_port_choice(Socket) { return {}; }
void expect_to_speak_first(Socket) {}
void accept_with_first_bytes(Socket) {}
void fill_segments(Socket) {}
std::error_code limit_unacknowledged(Socket, std::chrono::milliseconds) { return {}; }

std::error_code limit_sending(Socket socket, std::chrono::seconds time) {
    return set_option(socket, SOL_SOCKET, SO_SNDTIMEO,
                      static_cast<int>(std::chrono::milliseconds(time).count()));
}

std::error_code start_connecting(Socket socket, const void* address, std::size_t size) {
    u_long is_on = 1;
    if (::ioctlsocket(socket, static_cast<long>(FIONBIO), &is_on) != 0) return last_socket_error();
    const int result = ::connect(socket, static_cast<const sockaddr*>(address), static_cast<int>(size));
    return result == 0 || ::WSAGetLastError() == WSAEWOULDBLOCK ? std::error_code() : last_socket_error();
}

std::ptrdiff_t send_some(Socket socket, BytesView bytes) {
    return ::send(socket, reinterpret_cast<const char*>(bytes.data()), transfer_size(bytes.size()), 0);
}

std::ptrdiff_t receive_some(Socket socket, std::span<std::uint8_t> room) {
    return ::recv(socket, reinterpret_cast<char*>(room.data()), transfer_size(room.size()), 0);
}

// On Windows, shutdown() alone leaves a blocked read waiting for the peer, so cancel the read, too.
void interrupt(Socket socket) {
    ::shutdown(socket, SD_BOTH);
    ::CancelIoEx(reinterpret_cast<HANDLE>(socket), nullptr);
}

int await_sockets(std::span<pollfd> sockets, std::chrono::milliseconds time) {
    return ::WSAPoll(sockets.data(), static_cast<ULONG>(sockets.size()), static_cast<int>(time.count()));
}

std::vector<InterfaceAddress> interface_addresses() {
    std::vector<InterfaceAddress> addresses;
    for_each_adapter([&](const IP_ADAPTER_ADDRESSES& adapter, const std::string& name) {
        if (adapter.OperStatus != IfOperStatusUp) return;
        for (const auto* entry = adapter.FirstUnicastAddress; entry != nullptr; entry = entry->Next) {
            const auto size = static_cast<std::size_t>(entry->Address.iSockaddrLength);
            addresses.push_back({name, {}, true, entry->OnLinkPrefixLength});
            std::memcpy(&addresses.back().address, entry->Address.lpSockaddr,
                        std::min(size, sizeof(sockaddr_storage)));
        }
    });
    return addresses;
}

std::uint32_t interface_index(const std::string& name) {
    std::uint32_t index = 0;
    for_each_adapter([&](const IP_ADAPTER_ADDRESSES& adapter, const std::string& own) {
        if (own == name) index = adapter.Ipv6IfIndex != 0 ? adapter.Ipv6IfIndex : adapter.IfIndex;
    });
    return index;
}

const char* hosts_file() { return ""; }

}  // namespace memberlist::os
