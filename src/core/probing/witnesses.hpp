// Witnesses: remembers a few members that we can ask to confirm that another member's port is
// closed (Config::detect_closed_ports).
//
// A node with that setting announces it by a special nack (`offer`) behind the first ping of each
// probe. Go ignores that nack. We remember the latest members that sent one. Not thread-safe.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/node_context.hpp"

namespace memberlist::core {

// Whether a packet that `target` refuses from `witness` is independent evidence of a closed port,
// beside one that it refuses from `prober`. A firewall rule between two hosts refuses all nodes on
// the prober's host alike.
inline bool sees_independently(const IpAddress& witness, const IpAddress& prober, const IpAddress& target) {
    return witness != prober || target == prober;
}

class Witnesses {
public:
    static constexpr wire::Nack offer{.seq_no = 0};

    explicit Witnesses(const NodeContext& context) : context_(context) {}

    void on_ping(const wire::Ping& ping) {
        if (context_.config.detect_closed_ports) last_prober_ = context_.members.find(ping.source.name);
    }
    void on_offer() {
        constexpr std::size_t kept = 3;
        const auto id = std::exchange(last_prober_, std::nullopt);
        if (!id) return;
        std::erase(latest_, *id);
        if (latest_.size() == kept) latest_.erase(latest_.begin());
        latest_.push_back(*id);
    }

    bool exist_for(const Member& target) const {
        return std::ranges::any_of(latest_, [&](MemberId id) { return can_testify(id, target); });
    }
    void pick(const Member& target, std::vector<MemberId>& out) const {
        out.clear();
        for (const MemberId id : latest_) {
            if (can_testify(id, target)) out.push_back(id);
        }
    }

private:
    // Whether the member `id` can confirm that the port of `target` is closed. If the id has since
    // been reused for another member, that member is merely asked in vain.
    bool can_testify(MemberId id, const Member& target) const {
        if (!context_.members.contains(id)) return false;
        const Member& witness = context_.members[id];
        return &witness != &target && context_.is_alive_peer(witness) &&
               sees_independently(witness.address().ip, context_.self_member().address().ip,
                                  target.address().ip);
    }

    const NodeContext& context_;
    std::optional<MemberId> last_prober_;
    std::vector<MemberId> latest_;
};

}  // namespace memberlist::core
