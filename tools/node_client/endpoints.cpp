#include "node_client/endpoints.hpp"

#include <algorithm>

#include "base/advice.hpp"
#include "base/plain_text.hpp"
#include "net/resolver.hpp"
#include "os/raw_address.hpp"
#include "transports/link.hpp"

namespace memberlist::tools {

namespace {

// Whether `text`, which precedes a slash, is a node's name without any seeds before it.
bool is_one_node_name(std::string_view text, bool requires_names) {
    const std::string_view first = trimmed(text.substr(0, text.find(',')));
    // An IP address or a port shows that a seed is meant, even one that will be refused.
    if (first.empty() || IpAddress::parse(first) || text.substr(0, text.rfind(',')).find(':') != text.npos)
        return false;
    return requires_names || !endpoint::Seed::parse(first, 0);
}

}  // namespace

asio::ip::udp::endpoint udp_endpoint(const SocketAddress& address) {
    return {tcp_endpoint(address).address(), address.port};
}

asio::ip::tcp::endpoint tcp_endpoint(const SocketAddress& address) {
    return transports::endpoint_of(address);
}

SocketAddress socket_address(const asio::ip::address& ip, std::uint16_t port) {
    return transports::address_of({ip, port});
}

Result<std::vector<SocketAddress>> resolve(const std::string& text, std::uint16_t default_port) {
    const auto parts = HostPort::parse(text);
    if (!parts) return parts.error();
    auto found = os::look_up_host(parts->host, parts->port.value_or(default_port));
    if (!found)
        return Error{Errc::resolve_failed, "cannot resolve '" + parts->host + "': " + found.error().detail};
    std::stable_partition(found->begin(), found->end(),
                          [](const SocketAddress& any) { return any.ip.is_v4(); });
    return found;
}

std::vector<std::string> split_seeds(std::string_view text, bool requires_names) {
    std::vector<std::string> seeds;
    for (std::string_view rest = text; !rest.empty();) {
        const std::size_t slash = rest.find('/');
        const bool begins_with_name =
            slash != rest.npos && is_one_node_name(rest.substr(0, slash), requires_names);
        const std::size_t comma = rest.find(',', begins_with_name ? slash : 0);
        if (comma == rest.npos && rest == text) break;
        if (const auto seed = trimmed(rest.substr(0, comma)); !seed.empty()) seeds.emplace_back(seed);
        rest.remove_prefix(comma == rest.npos ? rest.size() : comma + 1);
    }
    if (seeds.empty()) seeds.emplace_back(text);
    seeds = hide_cloud_queries(std::move(seeds));
    // A value in a cloud query may contain commas. So a piece after such a query is kept as a seed
    // only if it looks like an address.
    const auto may_be_value = [](const std::string& seed) {
        return seed.find_first_of(".:") == seed.npos || !endpoint::Seed::parse(seed, 0);
    };
    if (const auto query = std::ranges::find_if(seeds, is_cloud_query); query != seeds.end())
        seeds.erase(std::remove_if(query + 1, seeds.end(), may_be_value), seeds.end());
    return seeds;
}

Result<std::vector<SocketAddress>> resolve_nodes(const std::string& text, std::uint16_t default_port) {
    std::vector<SocketAddress> all;
    Error failure = Errc::resolve_failed;
    for (const std::string& one : split_seeds(text)) {
        const auto seed = endpoint::Seed::parse(one, default_port);
        if (!seed) return seed.error();
        const auto found = net::look_up(*seed);
        if (!found) {
            const std::string why = found.error().message();
            failure.detail =
                "cannot resolve '" + seed->host + "': " + why.substr(0, why.rfind(resolve_advice));
        }
        for (const SocketAddress& address : found.value_or(std::vector<SocketAddress>())) {
            if (std::ranges::count(all, address) == 0) all.push_back(address);
        }
    }
    if (all.empty()) return failure;
    std::stable_partition(all.begin(), all.end(), [](const SocketAddress& any) { return any.ip.is_v4(); });
    return all;
}

}  // namespace memberlist::tools
