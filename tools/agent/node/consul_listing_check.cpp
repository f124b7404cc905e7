#include "agent/node/consul_listing_check.hpp"

#include <algorithm>

#include "agent/system/error_output.hpp"
#include "agent/system/worker.hpp"
#include "serf/core/undecoded_members.hpp"

namespace memberlist::agent {

namespace {

// The pause between the first few checks, as long as Consul's servers do not list this node as a
// member.
constexpr std::chrono::seconds unlisted_pause{5};
constexpr std::size_t quick_looks = 12;
constexpr Duration unlisted_pause_max = std::chrono::minutes(10);

std::vector<std::string> live_servers(const serf::Serf& serf) {
    // Consul recommends at most seven servers, and that many names fit into a query.
    constexpr std::size_t servers_max = 7;
    std::vector<std::string> servers;
    serf::visit_known_members(serf, [&](const serf::KnownMember& member) {
        if (member.status == serf::MemberStatus::alive && serf::find_tag(member.metadata, "role") == "consul")
            servers.push_back(member.name);
        return servers.size() < servers_max;
    });
    return servers;
}

// Returns whether most of the servers that answer list this node, or nullopt if none answers.
std::optional<bool> ask_servers(serf::Serf& serf, std::vector<std::string> servers) {
    const auto recognition = serf.recognition({.nodes = std::move(servers), .tags = {}, .is_direct = true});
    if (!recognition || (recognition->by.empty() && recognition->not_by.empty())) return std::nullopt;
    return recognition->by.size() > recognition->not_by.size();
}

// Whether this node is alone and has refused other members. That happens with the wrong datacenter:
// both sides refuse each other, so there is no server to ask.
bool has_refused_everybody(const Memberlist& list) {
    const auto drops = list.stats().drops;
    return list.member_count() == 1 && std::any_of(drops.begin(), drops.end(), [](const DropCount& drop) {
               return drop.reason == errc_name(Errc::refused_by_policy) && drop.count > 0;
           });
}

}  // namespace

// Asks only servers, because other clients may list a node that the servers refuse. While this node
// is listed, one server's confirmation is enough, and the servers are asked in turn.
std::optional<bool> ConsulListingCheck::is_listed() {
    const auto servers = live_servers(serf_);
    if (servers.empty())
        return has_refused_everybody(serf_.memberlist()) ? std::optional(false) : std::nullopt;
    const bool is_confirmed = was_listed_.value_or(false) && servers.size() > 1 &&
                              ask_servers(serf_, {servers[turn_++ % servers.size()]}).value_or(false);
    return is_confirmed ? true : ask_servers(serf_, servers);
}

Duration ConsulListingCheck::look(const std::stop_token& stop) {
    // The pause between checks grows with the cluster, so that the listed clients together
    // ask Consul's servers at most ten times a minute.
    const std::size_t members = serf_.memberlist().member_count();
    const Duration later_pause =
        std::chrono::seconds(6) * std::max<std::int64_t>(10, static_cast<std::int64_t>(members));
    const auto now_listed = is_listed();
    if (stop.stop_requested()) return later_pause;
    if (now_listed && now_listed != was_listed_) {
        was_listed_ = now_listed;
        events_.print_listed(*now_listed);
        if (!*now_listed)
            complain(
                "the cluster does not list this node. After a restart at a new address, its old record has "
                "to "
                "expire first (--dead-node-reclaim-time of the other members). Otherwise, check --datacenter "
                "and the node's id; the log says whom this node has refused");
    }
    const bool is_listed_now = was_listed_.value_or(false);
    unlisted_looks_ = is_listed_now || live_servers(serf_).empty() ? 0 : unlisted_looks_ + 1;
    if (is_listed_now) return later_pause;
    return unlisted_looks_ <= quick_looks ? unlisted_pause : std::min(later_pause, unlisted_pause_max);
}

void watch_consul(const std::stop_token& stop, const serf::Serf& serf, EventPrinter& events) {
    ConsulListingCheck watch(serf, events);
    Duration pause = unlisted_pause;
    while (pause_for(stop, pause)) pause = watch.look(stop);
}

}  // namespace memberlist::agent
