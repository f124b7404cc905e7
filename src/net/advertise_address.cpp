#include "net/advertise_address.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/advice.hpp"
#include "base/assert.hpp"
#include "base/lasting.hpp"
#include "memberlist/network.hpp"

namespace memberlist::net {

namespace {

template <std::size_t N>
std::vector<IpNetwork> networks(const std::array<std::string_view, N>& texts) {
    std::vector<IpNetwork> parsed;
    for (const std::string_view text : texts) {
        const auto network = IpNetwork::parse(text);
        MEMBERLIST_ASSERT(network.has_value());
        parsed.push_back(*network);
    }
    return parsed;
}

// The special-purpose address ranges of RFC 6890.
const std::vector<IpNetwork>& special_purpose() {
    static const Lasting<std::vector<IpNetwork>> list(networks(std::to_array<std::string_view>(
        {"0.0.0.0/8",     "10.0.0.0/8",      "100.64.0.0/10",  "127.0.0.0/8",    "169.254.0.0/16",
         "172.16.0.0/12", "192.0.0.0/24",    "192.0.2.0/24",   "192.88.99.0/24", "192.168.0.0/16",
         "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4",    "::1/128",
         "::/128",        "64:ff9b::/96",    "100::/64",       "2001::/16",      "2002::/16",
         "fc00::/7",      "fe80::/10"})));
    return list.value();
}

// Networks that count as private when we pick an address to advertise.
const std::vector<IpNetwork>& private_networks() {
    static const Lasting<std::vector<IpNetwork>> list(networks(std::to_array<std::string_view>(
        {"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"})));
    return list.value();
}

bool is_private(const HostAddress& address) { return any_contains(private_networks(), address.ip); }

// Chooses the address to advertise (Go: go-sockaddr GetPrivateIP). Prefers the interface of the
// default route, `routed`, and then IPv4, because more hosts can reach it.
const HostAddress& best_of(const std::vector<HostAddress>& usable, const std::string& routed) {
    const auto rank = [&](const HostAddress& address) {
        return 2 * (address.interface == routed) + address.ip.is_v4();
    };
    return *std::max_element(usable.begin(), usable.end(),
                             [&](const HostAddress& a, const HostAddress& b) { return rank(a) < rank(b); });
}

}  // namespace

SocketAddress listen_address(const SocketAddress& wanted, const std::optional<SocketAddress>& configured,
                             const std::vector<HostAddress>& addresses) {
    const bool has_ipv6 =
        std::ranges::any_of(addresses, [](const HostAddress& any) { return !any.ip.is_v4(); });
    if (!has_ipv6 || !wanted.ip.is_v4() || !wanted.ip.is_unspecified()) return wanted;
    const auto is_private_v4 = [](const HostAddress& any) { return any.ip.is_v4() && is_private(any); };
    const bool advertises_ipv6 = configured ? !configured->ip.is_v4()
                                            : std::ranges::any_of(addresses, is_private) &&
                                                  std::ranges::none_of(addresses, is_private_v4);
    return advertises_ipv6 ? SocketAddress{.ip = IpAddress(), .port = wanted.port} : wanted;
}

Result<SocketAddress> advertise_address(const std::optional<SocketAddress>& configured,
                                        const SocketAddress& bound, const Logger& log) {
    SocketAddress address = configured.value_or(bound);
    if (address.port == 0) address.port = bound.port;
    if (configured || !bound.ip.is_unspecified()) return address;
    return choose_address(bound, host_addresses(), default_interface(), log);
}

Result<SocketAddress> choose_address(const SocketAddress& bound, std::vector<HostAddress> addresses,
                                     const std::string& routed, const Logger& log) {
    std::erase_if(addresses, [](const HostAddress& any) { return !is_private(any); });
    const std::string all = to_string(addresses);
    if (bound.ip.is_v4()) std::erase_if(addresses, [](const HostAddress& any) { return !any.ip.is_v4(); });
    if (addresses.empty() && !all.empty())
        return Error{Errc::bind_failed,
                     "no private IPv4 address found, only " + all + "; bind to :: or " + advertise_advice};
    if (addresses.empty())
        return Error{Errc::bind_failed, std::string("no private IP address found; ") + advertise_advice};
    const HostAddress& chosen = best_of(addresses, routed);
    if (addresses.size() > 1)
        log.info("Advertising {address}, out of {all}", {{"address", chosen.ip.to_string()}, {"all", all}});
    return SocketAddress{.ip = chosen.ip, .port = bound.port};
}

bool is_special_purpose(const IpAddress& ip) { return any_contains(special_purpose(), ip); }

bool is_forwardable(const IpAddress& ip) {
    static const Lasting<std::vector<IpNetwork>> local(networks(std::to_array<std::string_view>(
        {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "192.0.0.0/24", "192.0.2.0/24", "198.51.100.0/24",
         "203.0.113.0/24", "240.0.0.0/4", "::/127", "2001::/23", "2001:db8::/32", "fe80::/10"})));
    return !any_contains(local.value(), ip);
}

}  // namespace memberlist::net
