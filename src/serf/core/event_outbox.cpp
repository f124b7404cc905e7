#include "serf/core/event_outbox.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/plain_text.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

// A batch must fit into our state. The margin is for what other members send meanwhile.
constexpr LamportTime batch_times_max = CoreLimits::history_slots - 8;
// Fewer events are not worth a round. So however many members send, only a few of them share.
constexpr std::size_t shared_events_min = CoreLimits::history_slots / 4;
// A round costs a stream to each member. At a stop, it goes to fewer, in a cluster of any size.
constexpr std::size_t sharing_members_max = 64;
constexpr std::size_t heirs_max = 16;
// TCP repeats a lost dial after a second. A silent member must leave a destructor time to finish.
constexpr Duration round_timeout = destructor_patience - std::chrono::milliseconds(250);
// If events wait for longer without a break, they come faster than we can share them.
constexpr Duration longest_hold = std::chrono::seconds(3);
constexpr Duration slow_round = std::chrono::milliseconds(700);  // hardly better than gossip
// After a hold with a slow round, or a failed round, gossip alone carries our events this long.
constexpr Duration sharing_pause = std::chrono::minutes(1);
constexpr Duration quiet_after_burst = std::chrono::milliseconds(100);

// The error has Go Serf's wording, because clients of Serf's RPC look for that text.
Error too_large(const char* event, std::size_t bytes_max, const char* when) {
    return {Errc::message_too_large, std::string(event) + " exceeds configured limit of " +
                                         std::to_string(bytes_max) + " bytes " + when + " encoding"};
}

Error too_fast(const std::string& cause) { return {Errc::limit_exceeded, cause + "; send more slowly"}; }

}  // namespace

Result<void> EventOutbox::add(TimePoint now, std::string_view name, BytesView payload, bool coalesce) {
    const std::size_t bytes_max = context_.config.user_event_bytes_max;
    if (name.size() + payload.size() > bytes_max) return too_large("user event", bytes_max, "before");
    OwnEvent event{std::string(name), to_bytes(payload), coalesce};
    if (encode_message(MessageType::user_event, event.at(context_.event_clock.now())).size() > bytes_max)
        return too_large("encoded user event", bytes_max, "after");
    if (auto room = make_room(now); !room) return room;
    waiting_.push_back(std::move(event));
    return {};
}

Result<void> EventOutbox::make_room(TimePoint now) {
    if (held_since_ && now - *held_since_ > longest_hold) {
        if (now - last_sent_ > slow_round) paused_until_ = now + sharing_pause;
        return too_fast("user events come faster than the members take them");
    }
    if (!may_share(now) && would_outdate_ungossiped())
        return too_fast("the members would ignore earlier user events that gossip has not sent yet");
    if (waiting_.size() < CoreLimits::unsent_events) return {};
    if (reported_ == 0 || context_.has_peers())
        return too_fast(std::to_string(CoreLimits::unsent_events) + " user events wait already");
    // A node whose seeds have failed may be the last survivor, whose own handler must go on.
    context_.drop(Limit::own_events, waiting_.front().name);
    waiting_.pop_front();
    --reported_;
    return {};
}

void EventOutbox::release(TimePoint now) {
    if (context_.contact == Contact::seeking) return;
    forget_outdated(now);
    if (context_.misses_its_seeds() && !context_.has_peers()) {
        for (; reported_ < waiting_.size(); ++reported_)
            events_.report(now, waiting_[reported_].at(context_.event_clock.tick()));
    } else {
        send_waiting(now);
    }
    const bool has_rest = !unconfirmed_.empty() && context_.has_peers();
    if (sharing_ == Sharing::after_batch && !has_rest) sharing_ = Sharing::idle;
    const bool is_over = now - last_sent_ >= quiet_after_burst || stop_ != OpId{} || is_leaving();
    if (sharing_ == Sharing::after_batch && is_over) share(Sharing::rest);
    if (stop_ == OpId{} || sharing_ >= Sharing::batch) return;
    if (has_rest && sharing_ == Sharing::idle) return share(Sharing::at_stop);
    if (has_rest && context_.broadcasts.events() > 0) return;
    sharing_ = Sharing::idle;
    const Errc outcome = unconfirmed_.empty() ? Errc::ok : Errc::no_response;
    context_.outputs.push_back(HandedOver{std::exchange(stop_, {}), outcome});
}

void EventOutbox::send_waiting(TimePoint now) {
    while (!waiting_.empty() && !must_wait(now)) send_oldest(now);
    if (waiting_.empty()) return held_since_.reset();
    if (!held_since_) held_since_ = now;
    if (sharing_ < Sharing::batch) share(Sharing::batch);
}

void EventOutbox::send_oldest(TimePoint now) {
    const LamportTime time = context_.event_clock.now();
    const UserEventMessage message = waiting_.front().at(time);
    context_.broadcasts.queue_event(encode_message(MessageType::user_event, message));
    context_.event_clock.tick();
    if (unconfirmed_.empty() && sharing_ == Sharing::idle) batch_start_ = time;
    unconfirmed_.emplace(time, waiting_.front());
    events_.remember(message);
    if (reported_ == 0) events_.report(now, message);
    if (reported_ > 0) --reported_;
    waiting_.pop_front();
    last_sent_ = now;
    ++sent_since_round_;
    forget_outdated(now);
}

void EventOutbox::on_gossiped(BytesView message) {
    if (unconfirmed_.empty() || static_cast<MessageType>(message.front()) != MessageType::user_event) return;
    const auto event = decode_body<UserEventMessage>(message.subspan(1));
    if (OwnEvent* const ours = event ? events_.find_unconfirmed(*event) : nullptr) ours->is_gossiped = true;
}

void EventOutbox::forget_outdated(TimePoint now) {
    if (!context_.has_peers() && !context_.is_cut_off() && !was_cut_off_at_leave_.value_or(false)) {
        unconfirmed_.clear();  // we are the whole cluster, so no member lacks an event
        lost_ = 0;
    }
    while (!unconfirmed_.empty() && unconfirmed_.begin()->first < first_in_state()) {
        const auto oldest = unconfirmed_.extract(unconfirmed_.begin());
        context_.drop(Limit::own_events, oldest.mapped().name);
        if (oldest.mapped().is_gossiped && !is_leaving()) continue;
        ++lost_;
        last_loss_ = now;
    }
}

// --- sharing -------------------------------------------------------------------------------------

// Whether the next event has to wait for a round.
bool EventOutbox::must_wait(TimePoint now) const {
    if (context_.event_clock.now() < batch_start_ + batch_times_max) return false;
    if (sharing_ >= Sharing::batch) return true;
    if (sent_since_round_ < shared_events_min || !may_share(now)) return false;
    const LamportTime old = first_in_state() + CoreLimits::history_slots / 4;  // soon outdated
    const bool are_many = unconfirmed_.size() >= shared_events_min;
    return (are_many && unconfirmed_.begin()->first < old) || would_outdate_ungossiped();
}

// The events that we have accepted before a pause for overload are still shared.
bool EventOutbox::may_share(TimePoint now) const {
    const std::size_t members =
        context_.members.count(MemberStatus::alive) + context_.members.count(MemberStatus::leaving);
    return context_.has_peers() && members <= sharing_members_max && (now >= paused_until_ || held_since_);
}

// Without peers or a queue, gossip would not send that event however long we waited.
bool EventOutbox::would_outdate_ungossiped() const {
    if (!context_.has_peers() || context_.broadcasts.events() == 0) return false;
    const auto next = unconfirmed_.find(first_in_state());
    return next != unconfirmed_.end() && !next->second.is_gossiped;
}

void EventOutbox::share(Sharing round) {
    context_.outputs.push_back(round == Sharing::at_stop
                                   ? ShareState{context_.config.broadcast_timeout, heirs_max}
                                   : ShareState{round_timeout, sharing_members_max});
    sharing_ = round;
    round_clock_ = context_.event_clock.now();
    sent_since_round_ = 0;
}

void EventOutbox::on_shared(TimePoint now, Reach reach) {
    MEMBERLIST_ASSERT(sharing_ >= Sharing::batch);
    const Sharing round = std::exchange(sharing_, Sharing::idle);
    if (reach.reached > 0) on_handed_over(round_clock_);
    if (round == Sharing::at_stop) {
        if (reach.reached > 0) context_.outputs.push_back(HandedOver{std::exchange(stop_, {})});
        if (reach.reached == 0) sharing_ = Sharing::gossip_at_stop;
        return;
    }
    if (reach.missed > 0 && warnings_.take(now))
        context_.log(LogLevel::warn, counted(reach.missed, "member") +
                                         " did not take a burst of user events over TCP in time");
    if (!reach.is_half()) {
        paused_until_ = now + sharing_pause;
        return held_since_.reset();
    }
    batch_start_ = round_clock_;
    if (round == Sharing::batch) sharing_ = Sharing::after_batch;
    // All members have all our events. Gossiping them would take minutes, and delay the next ones.
    if (reach.missed == 0 && round_clock_ == context_.event_clock.now()) context_.broadcasts.forget_events();
}

// --- leaving -------------------------------------------------------------------------------------

// A job learns from its leave that its burst was lost. A service must not fail for a loss long ago.
void EventOutbox::on_leave(TimePoint now) {
    was_cut_off_at_leave_ = context_.is_cut_off();
    if (now - last_loss_ > sharing_pause) lost_ = 0;
}

// Our clock is not behind that member's, because its answer has been merged.
void EventOutbox::on_handed_over(LamportTime clock) {
    if (const LamportTime first = first_in_state(); first < clock)
        unconfirmed_.erase(unconfirmed_.lower_bound(first), unconfirmed_.lower_bound(clock));
}

std::size_t EventOutbox::give_up() {
    reported_ = 0;
    return std::exchange(waiting_, {}).size() + std::exchange(unconfirmed_, {}).size() +
           std::exchange(lost_, 0);
}

// The earliest time that our state holds, and that members with our clock accept.
LamportTime EventOutbox::first_in_state() const {
    const LamportTime now = context_.event_clock.now();
    return now - std::min<LamportTime>(now, CoreLimits::history_slots);
}

}  // namespace memberlist::serf
