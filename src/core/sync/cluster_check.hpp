// ClusterCheck: decides whether a node that we look at belongs to our cluster.
//
// A lost member's address may now belong to another node, even to one with the same name: two
// clusters without labels may use the same names. So a name alone proves nothing. The node belongs
// to our cluster if the table in its reply lists
//   - us, at our address, or
//   - another member that we know, or remember as lost, at the address that we know, or
//   - the node itself, under the name that we expect, and at most former members: it has
//     restarted, or has forgotten the rest. Members that left (NodeContext::former) prove nothing
//     by themselves, as they may have moved to another cluster.
// The states in which they are listed do not matter.
#pragma once

#include <optional>
#include <string>

#include "core/state/node_context.hpp"

namespace memberlist::core {

enum class LookVerdict : std::uint8_t {
    ours,       ///< The node belongs to our cluster.
    foreign,    ///< It does not, as far as we can tell.
    refused,    ///< It accepted the stream but not our push/pull: its key or label may differ.
    no_answer,  ///< Nobody answered.
};

class ClusterCheck {
public:
    // `name` and `address`: the member that we expect. `context` outlives this object.
    ClusterCheck(const NodeContext& context, std::string name, const SocketAddress& address)
        : context_(context), name_(std::move(name)), address_(address) {}

    // Reads at most SwimConfig::merge_entries_per_step further entries of `reply`, which has to be
    // the same message each time. Returns nullopt while it is undecided.
    std::optional<LookVerdict> advance(const wire::PushPull& reply);

private:
    bool is_known(std::string_view name, const SocketAddress& address) const;

    const NodeContext& context_;
    const std::string name_;
    const SocketAddress address_;
    std::size_t next_ = 0;  // the entry to read next
    bool lists_itself_ = false;
    bool lists_strangers_ = false;
};

}  // namespace memberlist::core
