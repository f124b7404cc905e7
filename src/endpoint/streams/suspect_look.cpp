#include "endpoint/streams/suspect_look.hpp"

#include <algorithm>

#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> SuspectLook::open(StreamHandle& stream) {
    stream.send([&](Bytes& out) { swim_.encode_record(stream.name(), out); });
    return Next::listen;
}

Result<Next> SuspectLook::on_message(StreamHandle&, const wire::StreamMessage& message) {
    if (auto checked = check_is_push_pull(message); !checked) return checked.error();
    return Next::more;
}

Result<Next> SuspectLook::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto& nodes = std::get<wire::PushPull>(message).nodes;
    const core::NodeContext& state = swim_.state();
    const std::size_t end = std::min(nodes.size(), next_ + state.config.merge_entries_per_step);
    for (; next_ < end; ++next_) {
        const wire::PushNodeState& node = nodes[next_];
        if (node.name != stream.name() || state.address_in(node.address.bytes, node.port) != stream.peer())
            continue;
        core::TableMerge merge(false, StreamRole::dialed);
        const wire::PushPull own_record{.join = false, .nodes = {node}, .user_state = {}};
        const auto merged = swim_.merge(stream.now(), stream.peer(), own_record, merge, effects_);
        if (!merged) return merged.error();
        return Next::finish;
    }
    return next_ < nodes.size() ? Next::more : Next::finish;
}

void SuspectLook::on_failure(StreamHandle& stream, const Error& error) {
    swim_.state().log.debug("Failed to look at the suspect {node}: {error}",
                            {{"node", stream.name()}, {"error", error}});
}

}  // namespace memberlist::endpoint
