// Which addresses a request to Consul may go to, and in which order. No I/O.
//
// Consul's agents take their servers from gossip, too (agent/router/manager.go), but call them by
// RPC. Gossip does not tell a server's HTTP port, so we assume the port of the configured address.
#pragma once

#include <span>

#include "serf/consul_services.hpp"

namespace memberlist::consul {

// Returns the value of the tag `name`, or an empty text if there is no such tag.
std::string tag_of(const serf::Tags& tags, std::string_view name);
// Error: `invalid_argument`, unless the tags are those of consul_config().
Result<void> require_client(const serf::Tags& tags);
bool claims_to_be_server(const serf::Member& member, std::string_view datacenter);

enum class Channel : std::uint8_t { plain, unverified_tls, verified_tls };

struct FailoverRules {
    serf::ConsulFailover mode = serf::ConsulFailover::verified;
    Channel channel = Channel::plain;
    bool has_token = false;     ///< Requests carry an ACL token.
    bool has_password = false;  ///< Requests carry a password for a proxy.
    /// The name for which the certificate at the configured address must be valid.
    std::string tls_name = {};
    std::string datacenter = {};
    std::uint16_t port = 0;
    bool asks_hosts_client = false;  ///< is_hosts_client() or is_at_a_client() holds.
};

// Whether a host with these addresses is taken for the Consul client on our own host: one of them
// is 127.0.0.1 or ::1, or else 0.0.0.0 or ::, which the system dials as those. The rest of
// 127.0.0.0/8 does not count, because that is where servers run that share one machine.
bool is_hosts_client(std::span<const IpAddress> addresses);

// Whether one of `addresses` is that of a Consul client, as when a container asks its host.
// `others` are the members besides ourselves. An address that a server shares with a client counts
// as the server's.
bool is_at_a_client(std::span<const IpAddress> addresses, std::span<const serf::Member> others);

struct Destination {
    SocketAddress address;
    /// With TLS, the certificate must be valid for one of these names. An empty name stands for the
    /// IP address in `address`.
    std::vector<std::string> tls_names;
    bool needs_proof = false;  ///< `tls_names` is narrowed to names that only servers have.
};

struct FailoverPlan {
    std::vector<Destination> destinations;
    std::size_t withheld = 0;  ///< Live servers that the rules do not let us ask.
    /// The rule that limits the choice of servers, and the way around it. Empty if there is none.
    std::string_view advice;
};

// Lists the addresses to try, in order. `configured` holds the addresses of the configured host.
// The destinations taken from `servers` keep their order.
FailoverPlan plan_failover(const FailoverRules& rules, std::span<const IpAddress> configured,
                           std::span<const serf::Member> servers);

}  // namespace memberlist::consul
