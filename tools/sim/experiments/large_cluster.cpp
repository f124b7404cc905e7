#include "sim/experiments/large_cluster.hpp"

#include <algorithm>
#include <array>

namespace memberlist::sim::scale {

namespace {

constexpr std::size_t seeds = 16;
constexpr std::size_t seeds_per_node = 3;

// The address that Cluster will assign to the node with this number.
SocketAddress assigned_address(std::size_t number) {
    const std::array<std::uint8_t, 4> octets{10, static_cast<std::uint8_t>((number + 1) >> 16),
                                             static_cast<std::uint8_t>((number + 1) >> 8),
                                             static_cast<std::uint8_t>(number + 1)};
    return {.ip = *IpAddress::from_bytes(octets), .port = 7946, .scope_id = 0};
}

// Creates every node's core::Description (name, address and versions) in advance. All member tables
// will share these descriptions, which then lie close together in memory. If each node made its own
// as it starts, they would be spread over as many pages as there are nodes, and reading a table
// would take longer.
void describe(std::size_t nodes) {
    const ProtocolVersions versions = endpoint::EndpointConfig().local.versions;
    for (std::size_t i = 0; i < nodes; ++i) {
        const std::string name = LargeCluster::name(i);
        core::Description({.name = name, .address = assigned_address(i), .meta = {}, .versions = versions});
    }
}

void make_lean(endpoint::EndpointConfig& config) {
    config.frame.compression = wire::Compression::none;
    config.swim.limits.broadcasts = 512;
    config.swim.lost_members_max = 128;
}

const Host& host_at(const World& world, std::size_t index) {
    return world.host(HostId{static_cast<std::uint32_t>(index)});
}

}  // namespace

LargeCluster::LargeCluster(std::function<void()> on_second, Settings settings)
    : on_second_(std::move(on_second)), settings_(settings) {
    cluster_.world().add_observer(*this);
}

// --- starting the cluster ------------------------------------------------------------------------

// Gives each node a keyring, seeds, and the public Config's default `seed_rejoin_interval`.
Cluster::Customize LargeCluster::configuration() {
    return [this](endpoint::EndpointConfig& config, core::Questions&) {
        config.frame.keyring = keyrings_[config.local.name] = std::make_shared<Keyring>();
        config.seed_rejoin_interval = 5min;
        if (settings_ == Settings::lean) make_lean(config);
        for (std::size_t i = 0; i < seeds_per_node; ++i)
            config.seeds.push_back(assigned_address(next_seed_++ % std::min(seeds, size_)).to_string());
    };
}

void LargeCluster::start_converged(std::size_t nodes) {
    size_ = started_ = nodes;
    describe(nodes);
    sim::start_converged(cluster_, nodes, configuration());
}

void LargeCluster::start_from_nothing(std::size_t nodes) {
    size_ = started_ = nodes;
    describe(nodes);
    cluster_.start_many(nodes, configuration());
}

// --- disturbing and running the cluster ----------------------------------------------------------

void LargeCluster::restart(const std::vector<std::string>& names) {
    for (const std::string& name : names) cluster_.kill(name);
    run_for(1s);
    for (const std::string& name : names) cluster_.restart(name, configuration());
}

void LargeCluster::replace(const std::string& dead) {
    cluster_.start_at(name(started_++), cluster_.address(dead), configuration());
}

void LargeCluster::run_for(Duration duration) {
    const TimePoint end = cluster_.now() + duration;
    while (cluster_.now() < end) {
        next_second_ = std::max(next_second_, cluster_.now());
        cluster_.run_for(std::min(end, next_second_) - cluster_.now());
        if (cluster_.now() < next_second_) continue;
        next_second_ += 1s;
        on_second_();
    }
}

bool LargeCluster::settles_within(Duration limit) {
    const TimePoint end = cluster_.now() + limit;
    while (!has_settled()) {
        if (cluster_.now() >= end) return false;
        run_for(1s);
    }
    return true;
}

std::vector<std::string> LargeCluster::some(std::size_t count) const {
    const std::size_t first = size_ > 2 * seeds ? seeds : 0;
    const std::size_t others = size_ - first;
    count = std::min(count, others);
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) names.push_back(name(first + i * others / count));
    return names;
}

// --- results -------------------------------------------------------------------------------------

std::size_t LargeCluster::running() const {
    std::size_t sum = 0;
    const World& world = cluster_.world();
    for (std::size_t i = 0; i < world.host_count(); ++i) sum += host_at(world, i).is_running() ? 1U : 0U;
    return sum;
}

std::size_t LargeCluster::agreeing() const {
    const std::size_t wanted = running();
    std::size_t sum = 0;
    const World& world = cluster_.world();
    for (std::size_t i = 0; i < world.host_count(); ++i) {
        const Host& host = host_at(world, i);
        if (!host.is_running()) continue;
        const core::MemberTable& members = host.process->members();
        if (members.live_count() == wanted && members.count(NodeState::suspect) == 0) ++sum;
    }
    return sum;
}

bool LargeCluster::has_settled() const {
    return agreeing() == running() && full_mesh().unmet(cluster_).empty();
}

void LargeCluster::on_action(HostId, const endpoint::Action& action, BytesView datagram) {
    if (std::holds_alternative<endpoint::SendDatagram>(action)) {
        bytes_ += datagram.size();
    } else if (const auto* written = std::get_if<endpoint::WriteStream>(&action)) {
        bytes_ += written->data.size();
    } else if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
        const auto* left = std::get_if<NodeLeft>(&announce->event);
        if (left != nullptr && !left->graceful && is_running(left->node)) ++false_deaths_;
    }
}

// Compares the name as well as the address, because a new node may have taken a dead node's
// address.
bool LargeCluster::is_running(const Node& node) const {
    const HostId id = cluster_.world().find(node.address);
    if (id == no_host) return false;
    const Host& host = cluster_.world().host(id);
    return host.is_running() && host.name == node.name;
}

}  // namespace memberlist::sim::scale
