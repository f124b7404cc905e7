#include "endpoint/join/address_join.hpp"

#include "base/assert.hpp"
#include "base/backoff.hpp"

namespace memberlist::endpoint {

void AddressJoin::on_started(bool needs_look) {
    MEMBERLIST_ASSERT(state_ == State::queued);
    const bool is_first_exchange = progress_ == JoinProgress::waiting;
    if (is_first_exchange) progress_ = JoinProgress::dialed;
    enter(is_first_exchange && needs_look ? State::looking : next_);
}

void AddressJoin::on_connected(std::uint64_t packets_received) {
    if (progress_ == JoinProgress::dialed) progress_ = JoinProgress::connected;
    if (state_ == State::pushing || state_ == State::pushing_again) packets_at_push_ = packets_received;
}

void AddressJoin::on_look(const Result<void>& permission, bool lists_us) {
    if (state_ != State::looking) return;
    if (!permission) return fail(permission.error());
    if (lists_us && look_suffices_) return join(Evidence::first_reply);
    enter(State::queued);
}

void AddressJoin::on_reply(const JoinReply& reply) {
    if (state_ == State::checking) return judge_check(reply);
    if (state_ != State::pushing && state_ != State::pushing_again) return;
    const auto& record = reply.record;
    const bool is_here = record && record->is_here;
    if (is_here && record->state == NodeState::alive && record->incarnation == reply.incarnation) {
        // A reply that lists only our name is our own, because any other node would list itself.
        if (!reply.lists_others) return on_led_back();
        if (reply.may_be_ours) return await_merge(State::asking_own_name);
        return join(state_ == State::pushing ? Evidence::first_reply : Evidence::later_reply);
    }
    const bool lists_us_as_gone = is_here && !record->is_live();
    const bool was_in_vain = lists_us_as_gone && record->incarnation >= reply.told_incarnation;
    if (was_in_vain && state_ == State::pushing) return await_merge(State::pushing_again);
    // A peer that lists us as gone gets no ping. It would answer with the news of our death, and
    // our refutation would make us its member even if its merge delegate has refused us.
    await_merge(State::checking, !lists_us_as_gone);
}

void AddressJoin::judge_check(const JoinReply& reply) {
    // Pauses of 1, 2, 4 and 8 rounds of gossip lie between the five checks.
    constexpr std::uint8_t inconclusive_checks_max = 4;
    failed_checks_ = 0;
    const auto& record = reply.record;
    if (record && record->is_here && record->is_live()) return join(Evidence::later_reply);
    if (!reply.may_be_balanced) return fail(refusal_of(record));
    if (inconclusive_checks_ < inconclusive_checks_max) {
        ++inconclusive_checks_;
        return await_merge(State::checking);
    }
    const bool can_gossip = reply.packets_received > packets_at_push_;
    const bool is_name_taken = record && !record->is_here;
    can_gossip || is_name_taken ? fail(refusal_of(record)) : join(Evidence::no_gossip);
}

void AddressJoin::on_own_name_asked(bool is_acked) {
    if (state_ == State::asking_own_name) is_acked ? on_led_back() : join(Evidence::not_ourselves);
}

// The address has led back to us, although it is not our advertised one, which Endpoint never
// dials. If it belongs to a load balancer, the next connection may reach a member, and we must not
// found a second cluster beside that member's.
void AddressJoin::on_led_back() {
    constexpr std::uint8_t returns_max = 12;
    if (!may_redial_ || ++returns_ == returns_max) return fail(Errc::own_address);
    next_ = State::pushing;
    enter(State::queued);
}

void AddressJoin::on_merged(TimePoint now, std::optional<Duration> echo_timeout, Duration gossip_interval) {
    if (state_ != State::awaiting_merge) return;
    if (!echo_timeout && inconclusive_checks_ == 0) return enter(State::queued);
    pause_end_ = now + echo_timeout.value_or(Backoff{gossip_interval}.after(inconclusive_checks_));
    enter(State::pausing);
}

void AddressJoin::on_pause_over(bool has_echo) {
    if (state_ == State::pausing) has_echo ? join(Evidence::echo) : enter(State::queued);
}

void AddressJoin::on_failure(Error error, bool may_be_proxy) {
    if (!is_running()) return;
    // A load balancer may have led the check to a node that is down, which proves nothing either
    // way. Its next connection goes to another node, so the check is repeated at once.
    constexpr std::uint8_t failed_checks_max = 12;
    if (state_ == State::checking && may_be_proxy && ++failed_checks_ < failed_checks_max)
        return enter(State::queued);
    if (state_ == State::checking)
        error.detail = "the peer answered, but could not be asked whether it lists us: " + error.message();
    fail(std::move(error));
}

void AddressJoin::on_deadline() {
    if (!is_open()) return;
    inconclusive_checks_ > 0 ? join(Evidence::deadline) : fail(explain_join_deadline(progress_));
}

void AddressJoin::on_canceled(const Error& error) {
    if (is_open()) fail(error);
}

void AddressJoin::await_merge(State next, bool wants_echo) {
    next_ = next;
    wants_echo_ = wants_echo;
    progress_ = JoinProgress::answered;
    enter(State::awaiting_merge);
}

void AddressJoin::join(Evidence evidence) {
    evidence_ = evidence;
    enter(State::joined);
}

void AddressJoin::fail(Error error) {
    error_ = std::move(error);
    enter(State::failed);
}

void AddressJoin::enter(State state) {
    MEMBERLIST_ASSERT(is_open());
    MEMBERLIST_ASSERT(state != State::dropped || !is_running());
    state_ = state;
    MEMBERLIST_ASSERT(evidence_.has_value() == (state_ == State::joined));
    MEMBERLIST_ASSERT(error_.has_value() == (state_ == State::failed));
    MEMBERLIST_ASSERT(!is_running() || progress_ != JoinProgress::waiting);
    MEMBERLIST_ASSERT(inconclusive_checks_ == 0 || next_ == State::checking);
}

}  // namespace memberlist::endpoint
