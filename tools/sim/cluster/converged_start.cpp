#include "sim/cluster/converged_start.hpp"

#include "core/sync/push_pull.hpp"
#include "wire/encode.hpp"

namespace memberlist::sim {

namespace {

HostId host_at(std::size_t index) { return HostId{static_cast<std::uint32_t>(index)}; }

// Encodes a push/pull message that lists all nodes, each as it describes itself.
Bytes table_of(const World& world) {
    Bytes message;
    wire::encode_push_pull_header(false, world.host_count(), 0, message);
    for (std::size_t i = 0; i < world.host_count(); ++i)
        core::encode_member(world.process(host_at(i)).state().self_member(), message);
    return message;
}

// Makes the node on host `id` merge `table`, as if `peer` had sent it in a push/pull and hung up at
// once. The node's answer and its gossip are dropped.
void merge_table(World& world, HostId id, const SocketAddress& peer, BytesView table) {
    world.step(id, [&](endpoint::Endpoint& node, TimePoint now, endpoint::Actions& out) {
        const auto stream = node.on_stream_accepted(now, peer, out);
        node.on_stream_data(now, stream.value(), table, out);
        node.on_stream_closed(now, *stream, Errc::stream_closed, out);
        while (node.members().size() < world.host_count()) {
            // Drop the gossip in every step, because a long gossip queue costs more time than the
            // merge.
            node.drop_gossip();
            out.clear();
            node.on_deadline(now, out);
        }
        node.drop_gossip();
        out.clear();
    });
}

}  // namespace

void start_converged(Cluster& cluster, std::size_t nodes, const Cluster::Customize& customize) {
    cluster.start_many(nodes, customize);
    World& world = cluster.world();
    const Bytes table = table_of(world);
    for (std::size_t i = 0; i < nodes; ++i)
        merge_table(world, host_at(i), world.host(host_at((i + 1) % nodes)).address, table);
}

}  // namespace memberlist::sim
