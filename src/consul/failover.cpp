#include "consul/failover.hpp"

#include <algorithm>

#include "base/plain_text.hpp"

namespace memberlist::consul {

namespace {

// Consul advises at most seven servers. Any member can claim to be one, so without a limit a
// request could try addresses endlessly.
constexpr std::size_t servers_tried_max = 9;

// `consul tls cert create -client` and auto_encrypt issue certificates for these names and for
// 127.0.0.1 to every client, so they do not prove that a member is a server.
bool may_be_a_clients_name(const std::string& name) {
    return name.starts_with("localhost") || name.starts_with("client.") || IpAddress::parse(name).has_value();
}

// Which of the servers that gossip lists may be asked.
enum class Trusted : std::uint8_t { none, proven, all };

struct Trust {
    Trusted servers = Trusted::all;
    std::string_view advice = {};
};

Trust trust_in(const FailoverRules& rules, std::span<const serf::Member> servers) {
    if (rules.mode == serf::ConsulFailover::any) return {};
    if (rules.mode == serf::ConsulFailover::off)
        return {Trusted::none, "other servers are alive, but --consul-failover (ConsulApi::failover) is off"};
    // The host's client adds its default token to a request that has none. A server would answer
    // the same request as anonymous, and its empty list would look like the truth.
    if (rules.asks_hosts_client && !rules.has_token)
        return {Trusted::none,
                "servers may hide what the host's client shows, so they are asked only with "
                "CONSUL_HTTP_TOKEN or --consul-failover any (ConsulApi::failover)"};
    if (rules.has_token || rules.has_password)
        return {Trusted::proven,
                "other servers get our secret only with verified TLS or --consul-failover any "
                "(ConsulApi::failover)"};
    // A server with a certificate authority has this tag (Consul: agent/consul/server_serf.go).
    // One such server is enough, even a failed one, because an impostor would leave the tag out.
    const bool servers_use_tls =
        std::ranges::any_of(servers, [](const serf::Member& any) { return any.tags.contains("use_tls"); });
    if (rules.channel == Channel::verified_tls || servers_use_tls)
        return {Trusted::proven,
                "this datacenter uses TLS, so other servers are believed only with verified TLS or "
                "--consul-failover any (ConsulApi::failover)"};
    return {};
}

// The names that the certificate of a server found by gossip may have. Returns none if such servers
// must not be asked.
std::vector<std::string> names_of_gossiped_servers(const FailoverRules& rules, Trusted trusted) {
    const bool needs_proof = trusted == Trusted::proven;
    if (trusted == Trusted::none || (needs_proof && rules.channel != Channel::verified_tls)) return {};
    std::vector<std::string> names{"server." + rules.datacenter + ".consul"};
    if (rules.tls_name != names.front() &&
        !(needs_proof && may_be_a_clients_name(in_lower_case(rules.tls_name))))
        names.push_back(rules.tls_name);
    if (!needs_proof) names.emplace_back();
    return names;
}

}  // namespace

std::string tag_of(const serf::Tags& tags, std::string_view name) {
    const auto found = tags.find(name);
    return found == tags.end() ? "" : found->second;
}

Result<void> require_client(const serf::Tags& tags) {
    if (tags.contains("dc") && tags.contains("id")) return {};
    return Error{Errc::invalid_argument, "the node is no client of Consul; create it from consul_config()"};
}

bool claims_to_be_server(const serf::Member& member, std::string_view datacenter) {
    return tag_of(member.tags, "role") == "consul" && tag_of(member.tags, "dc") == datacenter;
}

bool is_hosts_client(std::span<const IpAddress> addresses) {
    return std::ranges::any_of(addresses, [](const IpAddress& ip) {
        return ip.is_unspecified() || ip == IpAddress::parse("127.0.0.1") || ip == IpAddress::parse("::1");
    });
}

bool is_at_a_client(std::span<const IpAddress> addresses, std::span<const serf::Member> others) {
    return std::ranges::any_of(addresses, [others](const IpAddress& ip) {
        const auto has = [&](std::string_view role) {
            return std::ranges::any_of(others, [&](const serf::Member& any) {
                return any.address.ip == ip && tag_of(any.tags, "role") == role;
            });
        };
        return has("node") && !has("consul");
    });
}

FailoverPlan plan_failover(const FailoverRules& rules, std::span<const IpAddress> configured,
                           std::span<const serf::Member> servers) {
    const Trust trust = trust_in(rules, servers);
    FailoverPlan plan;
    plan.advice = trust.advice;
    for (const IpAddress& ip : configured) plan.destinations.push_back({{ip, rules.port}, {rules.tls_name}});
    const std::vector<std::string> names = names_of_gossiped_servers(rules, trust.servers);
    for (const serf::Member& server : servers) {
        const SocketAddress address{server.address.ip, rules.port};
        if (server.status != serf::MemberStatus::alive ||
            std::ranges::count(plan.destinations, address, &Destination::address) > 0)
            continue;
        if (names.empty()) {
            ++plan.withheld;
        } else if (plan.destinations.size() < configured.size() + servers_tried_max) {
            plan.destinations.push_back({address, names, trust.servers == Trusted::proven});
        }
    }
    // An address at which gossip shows a server as gone would probably cost a timeout, so it is
    // tried last.
    std::stable_partition(plan.destinations.begin(), plan.destinations.end(),
                          [&](const Destination& destination) {
                              return std::ranges::none_of(servers, [&](const serf::Member& server) {
                                  return server.status != serf::MemberStatus::alive &&
                                         server.address.ip == destination.address.ip;
                              });
                          });
    return plan;
}

}  // namespace memberlist::consul
