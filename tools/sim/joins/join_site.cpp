#include "sim/joins/join_site.hpp"

#include <array>

#include "wire/encode.hpp"

namespace memberlist::sim {

namespace {

// The simulation uses several ports, because the texts of some errors and warnings depend on
// whether a port is a well-known one.
constexpr std::uint16_t usual_port = 7946;
constexpr std::uint16_t unusual_port = 7000;
constexpr std::uint16_t serf_rpc_port = 7373;

template <class List>
auto draw_from(const List& list, Rng& rng) {
    return list[rng.below(list.size())];
}

}  // namespace

JoinSite::JoinSite(Cluster& cluster, std::uint32_t nodes, Rng rng)
    : cluster_(cluster), rng_(rng), port_(rng_.below(3) == 0 ? unusual_port : usual_port) {
    for (std::uint32_t i = 0; i < nodes; ++i) {
        const std::string name = "n" + std::to_string(i);
        cluster_.add_machine(name, unused_address());
        nodes_.push_back(cluster_.id(name));
    }
    dead_ends_.push_back(add_machine(serf_rpc_port));
    dead_ends_.push_back(add_foreign_server(to_bytes("HTTP/1.1 400 Bad Request\r\n\r\n")));
    add_forwarders();
    add_host_names();
}

SocketAddress JoinSite::unused_address(std::uint16_t port) {
    const std::uint32_t number = ++last_address_;
    const std::array<std::uint8_t, 4> octets{10, static_cast<std::uint8_t>(number >> 16),
                                             static_cast<std::uint8_t>(number >> 8),
                                             static_cast<std::uint8_t>(number)};
    return {.ip = *IpAddress::from_bytes(octets), .port = port, .scope_id = 0};
}

HostId JoinSite::add_machine(std::uint16_t port) {
    const SocketAddress address = unused_address(port);
    cluster_.add_idle_machine(address);
    return cluster_.world().find(address);
}

HostId JoinSite::add_foreign_server(Bytes greeting) {
    const HostId server = add_machine(port_);
    cluster_.world().set_proxy(server, true);
    cluster_.world().set_greeting(server, std::move(greeting));
    return server;
}

void JoinSite::add_forwarders() {
    const auto add_forwarder = [this](std::vector<HostId> backends) {
        const HostId forwarder = add_machine(port_);
        cluster_.world().set_backends(forwarder, std::move(backends));
        cluster_.world().set_proxy(forwarder, rng_.below(2) == 0);
        return forwarder;
    };
    for (const HostId node : nodes_) proxies_.push_back(add_forwarder({node}));
    balancers_.push_back(add_forwarder(nodes_));

    // The second load balancer also has a backend whose answer can be decoded, but fits no request.
    Bytes ping;
    wire::encode(wire::Ping{}, ping);
    dead_ends_.push_back(add_foreign_server(std::move(ping)));
    balancers_.push_back(
        add_forwarder({draw_from(nodes_, rng_), draw_from(nodes_, rng_), dead_ends_.back()}));
}

void JoinSite::add_host_names() {
    const auto addresses_of = [this](const std::vector<HostId>& hosts) {
        std::vector<SocketAddress> addresses;
        addresses.reserve(hosts.size());
        for (const HostId host : hosts) addresses.push_back(address_of(host));
        rng_.shuffle(std::span(addresses));
        return addresses;
    };
    cluster_.set_host("nodes.test", addresses_of(nodes_));
    const Duration usual_delay = rng_.below(Duration(300ms));
    const Duration long_delay = rng_.below(Duration(45s));
    cluster_.set_host("proxies.test", addresses_of(proxies_), usual_delay);
    cluster_.set_host("balancer.test", addresses_of({balancers_[0], balancers_[0]}));
    cluster_.set_host("slow.test", {address_of(nodes_[0])}, long_delay);
    cluster_.set_host("empty.test", {});
    std::vector<SocketAddress> stale = addresses_of(nodes_);
    for (std::uint64_t i = rng_.below(8); i > 0; --i) stale.push_back(unused_address());
    rng_.shuffle(std::span(stale));
    cluster_.set_host("stale.test", stale);
}

std::string JoinSite::draw_seed() {
    constexpr std::array good_names{"nodes.test", "proxies.test", "balancer.test", "stale.test"};
    constexpr std::array bad_names{"slow.test", "empty.test", "unknown.test", "bad:port"};
    const HostId node = draw_from(nodes_, rng_);
    switch (rng_.below(12)) {
        case 0: return address_of(node).ip.to_string();
        case 1: return cluster_.world().host(node).name + "/" + address_of(node).to_string();
        case 2:
        case 3: return address_of(draw_from(proxies_, rng_)).to_string();
        case 4:
        case 5: return address_of(draw_from(balancers_, rng_)).to_string();
        case 6:
        case 7: return draw_from(good_names, rng_);
        case 8: return draw_from(bad_names, rng_);
        case 9:
            return (rng_.below(3) == 0 ? unused_address() : address_of(draw_from(dead_ends_, rng_)))
                .to_string();
        default: return address_of(node).to_string();
    }
}

std::vector<std::string> JoinSite::draw_seeds() {
    std::vector<std::string> seeds;
    if (rng_.below(5) == 0) {
        // Use the seed list that most deployments have: one address for every node.
        for (const HostId host : rng_.below(2) == 0 ? nodes_ : proxies_)
            seeds.push_back(address_of(host).to_string());
        return seeds;
    }
    seeds.resize(rng_.below(2) == 0 ? 1 : 2 + rng_.below(3));
    for (std::string& seed : seeds) seed = draw_seed();
    return seeds;
}

}  // namespace memberlist::sim
