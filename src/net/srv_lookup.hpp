// Resolves a service name to hosts and ports through DNS SRV records.
#pragma once

#include <functional>
#include <istream>
#include <map>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "memberlist/address.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::net {

struct ServiceTarget {
    std::string host;  // a full name, without the final dot
    std::uint16_t port = 0;

    friend bool operator==(const ServiceTarget&, const ServiceTarget&) = default;
};

// Asks the name servers for `name`, such as "_gossip._tcp.example.com". Blocks like getaddrinfo().
// Errors:
// - `resolve_failed`: no such name, no answer, or no target.
Result<std::vector<ServiceTarget>> look_up_service(const std::string& name, Rng& rng);

// Returns the targets in a name server's answer, the best priority first. Within a priority, the
// order is random and follows the weights.
std::vector<ServiceTarget> parse_service_answer(BytesView answer, Rng& rng);

// The IP addresses of the names in a file like /etc/hosts.
using Hosts = std::multimap<std::string, std::string>;
Hosts parse_hosts(std::istream& file);

struct HostLookup {
    Hosts hosts;
    // Resolves a host name to its addresses, as getaddrinfo() does.
    std::function<Result<std::vector<SocketAddress>>(const std::string& host, std::uint16_t port)> look_up;
    std::function<Duration()> elapsed;
};

// Looks up the targets in order, without the search list. Those without an address are left out,
// unless none has one. If the name server is too slow for all, the later ones are chosen at random,
// so that repeated calls reach every target.
Result<std::vector<SocketAddress>> addresses_of_targets(std::vector<ServiceTarget> targets,
                                                        const HostLookup& lookup, Rng& rng);

}  // namespace memberlist::net
