// Implements the conditions that Cluster::run_until() can wait for.
#include <string_view>
#include <unordered_map>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

Condition full_mesh() {
    const auto unmet = [](const Cluster& cluster) -> std::string {
        const World& world = cluster.world();
        std::vector<const Host*> running;
        for (std::size_t i = 0; i < world.host_count(); ++i) {
            const Host& host = world.host(HostId{static_cast<std::uint32_t>(i)});
            if (host.is_running() && !host.process->state().is_leaving) running.push_back(&host);
        }
        for (const Host* host : running) {
            const auto& members = host->process->members();
            if (members.count(NodeState::alive) != running.size() || members.count(NodeState::suspect) > 0) {
                return host->name + " sees " + std::to_string(members.count(NodeState::alive)) +
                       " alive and " + std::to_string(members.count(NodeState::suspect)) + " suspects of " +
                       std::to_string(running.size());
            }
        }
        // Each node sees as many live members as there are running nodes, so it remains to check
        // that each of those members really runs. Reading a node's table from end to end takes far
        // less time than a search for every name.
        std::unordered_map<std::string_view, const Host*> by_name;
        for (const Host* host : running) by_name.emplace(host->name, host);
        for (const Host* host : running) {
            const auto& members = host->process->members();
            for (const core::MemberId id : members.live()) {
                const core::Member& member = members[id];
                const auto found = by_name.find(member.name());
                if (found == by_name.end() || found->second->address != member.address())
                    return host->name + " sees " + std::string(member.name()) + ", which does not run there";
            }
        }
        return {};
    };
    return {"full mesh", unmet};
}

Condition seen_everywhere_as(const std::string& name, NodeState state) {
    const auto unmet = [name, state](const Cluster& cluster) -> std::string {
        for (const std::string& observer : cluster.running()) {
            if (observer == name || cluster.sees(observer, name) == state) continue;
            return observer + " sees " + name + " as " +
                   std::string(node_state_name(cluster.sees(observer, name)));
        }
        return {};
    };
    return {name + " seen as " + std::string(node_state_name(state)), unmet};
}

Condition everybody_sees_count(std::size_t count) {
    const auto unmet = [count](const Cluster& cluster) -> std::string {
        const World& world = cluster.world();
        for (std::size_t i = 0; i < world.host_count(); ++i) {
            const Host& host = world.host(HostId{static_cast<std::uint32_t>(i)});
            if (!host.is_running()) continue;
            const std::size_t live = host.process->members().live_count();
            if (live != count) return host.name + " sees " + std::to_string(live);
        }
        return {};
    };
    return {"everybody sees " + std::to_string(count), unmet};
}

}  // namespace memberlist::sim
