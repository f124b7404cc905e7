#include "core/sync/state_sharing.hpp"

#include <algorithm>
#include <vector>

namespace memberlist::core {

void StateSharing::start(OpId operation, std::optional<TimePoint> deadline, std::size_t members_max,
                         Effects& out) {
    finish(out);
    const MemberTable& members = context_.members;
    std::erase_if(late_, [&](const std::string& name) { return !members.find(name); });
    Reach reach;
    std::vector<MemberId> receivers;
    for (const MemberId id : members.live()) {
        if (id == context_.self) continue;
        ++reach.missed;
        // A suspect's address may have passed to another cluster, which must not learn of us.
        if (context_.is_alive_peer(members[id]) && !streams_.contains(std::string(members[id].name())))
            receivers.push_back(id);
    }
    context_.rng.shuffle(std::span(receivers));
    // After our leave, a state would bring back what the members have removed; see HandOver.
    receivers.resize(context_.is_leaving ? 0 : std::min(receivers.size(), members_max));
    out.make_room(receivers.size() + 1);
    round_ = Round{operation, reach};
    for (const MemberId id : receivers) {
        StartPushPull stream{members[id].address(), std::string(members[id].name()), PushPullPurpose::share,
                             operation, deadline};
        streams_.emplace(stream.name, operation);
        out.push(std::move(stream));
    }
    finish_if_settled(out);
}

void StateSharing::on_stream_over(const StartPushPull& stream, bool is_complete, Effects& out) {
    streams_.erase(stream.name);
    if (is_complete) {
        late_.erase(stream.name);
    } else {
        late_.insert(stream.name);
    }
    if (!round_ || round_->operation != stream.operation) return;
    if (is_complete) {
        ++round_->reach.reached;
        --round_->reach.missed;
    }
    finish_if_settled(out);
}

// The late members are awaited only as long as the round would otherwise count as failed.
void StateSharing::finish_if_settled(Effects& out) {
    const auto is_awaited = [&](const auto& stream) {
        const auto& [name, operation] = stream;
        return operation == round_->operation && (!late_.contains(name) || !round_->reach.is_half());
    };
    if (std::ranges::none_of(streams_, is_awaited)) finish(out);
}

void StateSharing::finish(Effects& out, std::error_code error) {
    if (!round_) return;
    out.push(Finish{.operation = round_->operation, .error = error, .reach = round_->reach});
    round_.reset();
}

}  // namespace memberlist::core
