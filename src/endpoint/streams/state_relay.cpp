#include "endpoint/streams/state_relay.hpp"

#include <algorithm>

#include "base/call_back.hpp"
#include "endpoint/streams/driver.hpp"
#include "endpoint/streams/push_pull_exchange.hpp"

namespace memberlist::endpoint {

class StateRelay::Question final : public Conversation {
public:
    explicit Question(StateRelay& relay) : relay_(relay), round_end_(relay.round_end_) {}

    Result<Next> open(StreamHandle& stream) override {
        stream.send_empty_state();
        return Next::listen;
    }
    Result<Next> on_message(StreamHandle&, const wire::StreamMessage& message) override {
        return expect_push_pull(message);
    }
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override {
        const auto& reply = std::get<wire::PushPull>(message);
        // A node of another cluster may have taken the member's address. A reply from our own
        // cluster lists us, or at least another member that has answered us, such as our seed.
        const core::NodeContext& us = relay_.swim_.state();
        const bool is_ours = std::ranges::any_of(reply.nodes, [&](const wire::PushNodeState& node) {
            const auto id = us.members.find(node.name);
            return id && (*id == us.self || (us.members[*id].has_answered && node.name != stream.name())) &&
                   us.address_in(node.address.bytes, node.port) == us.members[*id].address();
        });
        const bool is_the_member =
            std::ranges::count(reply.nodes, stream.name(), &wire::PushNodeState::name) > 0;
        relay_.on_answer(stream.now(), round_end_, stream.name(),
                         is_ours && is_the_member ? reply.user_state : BytesView());
        return Next::finish;
    }
    void on_failure(StreamHandle& stream, const Error&) override {
        relay_.on_answer(stream.now(), round_end_, stream.name(), {});
    }

private:
    StateRelay& relay_;
    // Identifies the StateRelay's round of questions that this push/pull belongs to.
    const TimePoint round_end_;
};

// Whether the answer to this push/pull should wait until we have fetched the application's state
// from another member. A joiner that brings both members and a state has reached another seed
// already, and needs none.
bool StateRelay::is_needed_for(const wire::PushPull& request) const {
    const auto* const is_wanted = swim_.state().questions.relays_state;
    return request.join && (request.nodes.size() <= 1 || request.user_state.empty()) &&
           is_wanted != nullptr && swim_.lacks_state_of_peers() &&
           call_back_or(CallbackKind::predicate, false, *is_wanted);
}

void StateRelay::add_joiner(TimePoint now, StreamId stream, const wire::PushPull& request) {
    if (joiners_.empty() && (!state_ || now >= expiry_))
        begin_round(now, request.nodes.size() == 1 ? request.nodes.front().name : std::string_view());
    if (joiners_.empty()) due_ = now;
    joiners_.push_back(stream);
    if (request.nodes.size() != 1) return;
    // Do not ask a member that has the joiner's address. A dskit node restarts under a new name, so
    // its old name would lead us to the joiner itself.
    const core::NodeContext& us = swim_.state();
    const auto address = us.address_in(request.nodes.front().address.bytes, request.nodes.front().port);
    std::erase_if(unasked_, [&](const std::string& name) {
        const auto id = us.members.find(name);
        return !id || us.members[*id].address() == address;
    });
}

void StateRelay::begin_round(TimePoint now, std::string_view joiner) {
    const core::NodeContext& us = swim_.state();
    const auto may_ask = [&](const core::Member& member) {
        return us.is_alive_peer(member) && member.name() != joiner;
    };
    std::vector<core::MemberId> picked;
    std::vector<core::MemberId> some;
    Rng rng(us.rng);
    for (const bool has_answered : {false, true}) {
        core::pick_random(
            us.members, us.members.live(), has_answered ? asked_max : asked_max / 2, rng,
            [&](const core::Member& member) {
                return may_ask(member) && member.has_answered == has_answered;
            },
            some);
        picked.insert(picked.end(), some.begin(), some.end());
    }
    if (const auto last = us.members.find(last_source_); last && may_ask(us.members[*last])) {
        std::erase(picked, *last);
        picked.push_back(*last);
    }
    unasked_.clear();
    for (const core::MemberId id : picked) unasked_.emplace_back(us.members[id].name());
    state_.reset();
    acks_due_.reset();
    unanswered_ = 0;
    round_end_ = now + us.config.tcp_timeout * 7 / 10;
}

void StateRelay::on_answer(TimePoint now, TimePoint round_end, const std::string& member, BytesView state) {
    if (round_end != round_end_ || state_ || joiners_.empty()) return;
    if (!state.empty()) {
        last_source_ = member;
        state_ = std::make_shared<const Bytes>(to_bytes(state));
        expiry_ = now + reuse_time;
    }
    --unanswered_;
    due_ = now;
}

void StateRelay::ask_next(TimePoint now, StreamDriver& streams, Actions& out) {
    const core::NodeContext& us = swim_.state();
    for (std::size_t i = unasked_.size(); i-- > 0;) {
        const auto id = us.members.find(unasked_[i]);
        if (!id || !us.members[*id].has_answered) continue;
        const std::string name = unasked_[i];
        std::erase(unasked_, name);
        ++unanswered_;
        streams.open(now, us.members[*id].address(), name, std::make_unique<Question>(*this), out);
        return;
    }
    if (unasked_.empty()) return;
    if (!acks_due_) {
        acks_due_ = now + us.config.probe_timeout;
        for (const std::string& name : unasked_) {
            if (const auto id = us.members.find(name)) swim_.verify(now, *id, effects_);
        }
    }
    if (now >= *acks_due_) unasked_.clear();
    due_ = now + us.config.probe_timeout / 20;
}

void StateRelay::advance(TimePoint now, StreamDriver& streams, Actions& out) {
    if (!due_ || now < *due_) return;
    if (joiners_.empty()) {
        state_.reset();
        return due_.reset();
    }
    const core::NodeContext& us = swim_.state();
    if (!state_ && now < round_end_ && (!unasked_.empty() || unanswered_ > 0)) {
        // If the member that we ask now stalls, the next member is asked at this time.
        due_ = std::min(round_end_, now + us.config.tcp_timeout / 5);
        return ask_next(now, streams, out);
    }
    if (!state_) {
        us.log.warn("a node joins without the application's state, because no member has supplied one");
        state_ = std::make_shared<const Bytes>();
        expiry_ = now + reuse_time;
    }
    for (; !joiners_.empty(); joiners_.pop_back()) streams.answer_join(now, joiners_.back(), state_);
    due_ = expiry_;
}

}  // namespace memberlist::endpoint
