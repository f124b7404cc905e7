#include "net/host_addresses.hpp"

#include <optional>

#include "base/plain_text.hpp"
#include "os/raw_address.hpp"

namespace memberlist::net {

namespace {

// The address that a packet to `remote` would have as its source. Connecting a UDP socket only
// looks up the route, and sends nothing.
std::optional<IpAddress> source_towards(const char* remote) {
    const SocketAddress to{.ip = *IpAddress::parse(remote), .port = 9};
    const int family = os::address_family(to.ip);
    const os::Socket descriptor = os::open_socket(family, SOCK_DGRAM);
    if (descriptor == os::no_socket) return std::nullopt;
    const auto raw = os::to_raw(to, family);
    sockaddr_storage source{};
    socklen_t size = sizeof source;
    const bool is_known =
        ::connect(descriptor, reinterpret_cast<const sockaddr*>(&raw->storage), raw->size) == 0 &&
        ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&source), &size) == 0;
    os::close_socket(descriptor);
    return is_known ? std::optional(os::from_raw(source).ip) : std::nullopt;
}

}  // namespace

std::vector<HostAddress> host_addresses(bool needs_carrier) {
    std::vector<HostAddress> addresses;
    for (os::InterfaceAddress& entry : os::interface_addresses()) {
        const SocketAddress address = os::from_raw(entry.address);
        if (address.scope_id == 0 && (entry.has_carrier || !needs_carrier))
            addresses.push_back({std::move(entry.name), address.ip, entry.prefix_bits});
    }
    return addresses;
}

std::string to_string(const std::vector<HostAddress>& addresses) {
    return joined(addresses, ", ",
                  [](const HostAddress& any) { return any.ip.to_string() + " (" + any.interface + ")"; });
}

std::string default_interface() {
    // The addresses of two root name servers. Any public ones would do.
    for (const char* remote : {"198.41.0.4", "2001:503:ba3e::2:30"}) {
        const auto source = source_towards(remote);
        for (const HostAddress& address : host_addresses()) {
            if (address.ip == source) return address.interface;
        }
    }
    return {};
}

}  // namespace memberlist::net
