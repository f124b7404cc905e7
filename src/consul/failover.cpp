#include "consul/failover.hpp"

#include <algorithm>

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

bool needs_proof(const FailoverRules& rules) {
    return rules.has_secret && rules.mode != serf::ConsulFailover::any;
}

// The names that the certificate of a server found by gossip may have. Returns none if such servers
// must not be asked.
std::vector<std::string> names_of_gossiped_servers(const FailoverRules& rules) {
    if (rules.mode == serf::ConsulFailover::off) return {};
    if (needs_proof(rules) && rules.channel != Channel::verified_tls) return {};
    std::vector<std::string> names{"server." + rules.datacenter + ".consul"};
    if (rules.tls_name != names.front() &&
        !(needs_proof(rules) && may_be_a_clients_name(in_lower_case(rules.tls_name))))
        names.push_back(rules.tls_name);
    if (!needs_proof(rules)) names.emplace_back();
    return names;
}

}  // namespace

std::string in_lower_case(std::string text) {
    for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return text;
}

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

FailoverPlan plan_failover(const FailoverRules& rules, std::span<const IpAddress> configured,
                           std::span<const serf::Member> servers) {
    FailoverPlan plan;
    for (const IpAddress& ip : configured) plan.destinations.push_back({{ip, rules.port}, {rules.tls_name}});
    const std::vector<std::string> names = names_of_gossiped_servers(rules);
    for (const serf::Member& server : servers) {
        const SocketAddress address{server.address.ip, rules.port};
        if (server.status != serf::MemberStatus::alive ||
            std::ranges::count(plan.destinations, address, &Destination::address) > 0)
            continue;
        if (names.empty()) {
            ++plan.withheld;
        } else if (plan.destinations.size() < configured.size() + servers_tried_max) {
            plan.destinations.push_back({address, names, needs_proof(rules)});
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
