#include "messaging/messaging.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::messaging {

void Messaging::send(TimePoint now, Outgoing message) {
    if (message.operation != OpId{})
        sends_[message.operation] = {message.to.name, outbox_.last_message_id() + 1};
    outbox_.add(now, std::move(message));
}

Result<void> Messaging::request(TimePoint now, Outgoing message) {
    // While the node drains its work before a leave, it allows two kinds of new request: those that
    // a handler may need before it can answer, and those that continue an earlier call at another
    // member.
    const bool is_part_of_drain = responder_.open_count() > 0 || message.is_redirected;
    if ((drain_ && !is_part_of_drain) || context_.host.has_left())
        return Error{Errc::shutting_down, "this node is leaving the cluster"};
    return calls_.start(now, std::move(message));
}

bool Messaging::cancel(OpId operation) {
    const auto send = sends_.find(operation);
    if (send == sends_.end()) return calls_.end(operation, Errc::operation_canceled);
    outbox_.withdraw(send->second.member, send->second.message_id, Errc::operation_canceled);
    report_outcomes();
    return true;
}

// --- leaving -------------------------------------------------------------------------------------

void Messaging::begin_drain(TimePoint now, TimePoint end_of_patience, TimePoint deadline) {
    if (drain_) {
        drain_->end_of_patience = std::min(drain_->end_of_patience, end_of_patience);
        drain_->deadline = std::min(drain_->deadline, deadline);
        return;
    }
    drain_ = {.began = now, .end_of_patience = end_of_patience, .deadline = deadline, .last = last_ids()};
    failed_posts_.emplace();
    calls_.end_background();
    responder_.begin_drain(now);
    enclosed_.begin_drain(now);
}

bool Messaging::has_work_for(TimePoint now, Drain& drain) {
    using Phase = Drain::Phase;
    if (now >= drain.end_of_patience) drain.phase = Phase::overtime;
    if (drain.phase == Phase::requests) {
        const bool awaits_replies = !calls_.empty() || context_.host.may_redirect_requests();
        if (deliveries_.has_any_until(drain.began) || responder_.owes_answers() || awaits_replies)
            return true;
        drain.phase = Phase::messages;
        drain.last = last_ids();
    }
    const auto is_awaited = [&](const Outgoing& message) {
        return drain.phase == Phase::messages ||
               (message.kind == Kind::message && is_for_alive_member(message));
    };
    return has_broadcasts_for_members(drain.last.broadcast) ||
           outbox_.has_any_up_to(drain.last.message, is_awaited);
}

bool Messaging::has_broadcasts_for_members(MessageId last) const {
    return broadcasts_.has_any_up_to(last) && context_.host.member_count() > 1;
}

bool Messaging::is_for_alive_member(const Outgoing& message) const {
    const auto member = context_.host.find_member(message.to.name);
    return member && member->state == NodeState::alive;
}

bool Messaging::is_drained(TimePoint now) {
    return drain_ && (now >= drain_->deadline || !has_work_for(now, *drain_));
}

std::size_t Messaging::end_drain(TimePoint now) {
    const std::optional<Drain> drain = std::exchange(drain_, std::nullopt);
    responder_.end_drain();
    enclosed_.end_drain();
    if (!drain || now < drain->end_of_patience) return 0;
    // Messages and broadcasts that are newer than those of the drain have had little time, so they
    // go on while the leave is announced. So do answers, because their requests were handled.
    const std::size_t broadcasts =
        has_broadcasts_for_members(drain->last.broadcast) ? broadcasts_.drop_unsent() : 0;
    const auto is_dropped = [](const Outgoing& message) { return message.kind != Kind::answer; };
    const std::size_t messages = outbox_.fail_if(Errc::shutting_down, is_dropped, drain->last.message);
    report_drops("leave()", messages, broadcasts);
    responder_.fail_all(now);
    return broadcasts;
}

bool Messaging::has_open_posts(MessageId last) const {
    return outbox_.has_any_up_to(last, [&](const Outgoing& message) {
        return message.is_open_post() && is_for_alive_member(message);
    });
}

bool Messaging::wants_posts(const std::string& member) const {
    return member == context_.name || !receiver_.has_left(member);
}

std::size_t Messaging::lost_posts() const {
    if (!failed_posts_) return 0;
    std::size_t count = 0;
    for (const auto& [member, failed] : *failed_posts_) count += failed;
    for (const Outcome& unreported : outbox_.outcomes()) {
        if (unreported.is_post && wants_posts(unreported.member)) ++count;
    }
    outbox_.has_any_up_to(every_message, [&](const Outgoing& message) {
        if (message.is_open_post() && wants_posts(message.to.name)) ++count;
        return false;
    });
    return count;
}

void Messaging::stop() {
    calls_.end_all(Errc::shutting_down);
    const std::size_t messages = outbox_.fail_if(
        Errc::shutting_down, [](const Outgoing&) { return true; }, every_message);
    report_drops("shutdown()", messages, broadcasts_.drop_unsent());
    const std::size_t unhandled = deliveries_.clear();
    if (unhandled == 0) return;
    context_.count_drop(Errc::shutting_down, unhandled);
    context_.telemetry.log.warn("shutdown() leaves {messages} received messages unhandled",
                                {{"messages", unhandled}});
}

void Messaging::report_drops(std::string_view cause, std::size_t messages, std::size_t broadcasts) {
    const std::size_t requests = responder_.open_count();
    report_outcomes();
    if (messages + broadcasts + requests == 0) return;
    context_.counters.count<&Stats::posts_failed>(requests);
    context_.telemetry.log.warn(
        "{cause} gives up {messages} messages, {broadcasts} broadcasts and {requests} unanswered requests",
        {{"cause", cause}, {"messages", messages}, {"broadcasts", broadcasts}, {"requests", requests}});
}

// --- what the cluster did ------------------------------------------------------------------------

// Our next batch would tell the member that its enclosed answer has arrived. So if there is no room
// for the answer, that batch must take another connection.
void Messaging::on_dialed_frame(TimePoint now, StreamId connection, const SocketAddress& from,
                                BytesView frame, std::size_t wire_bytes) {
    const BytesView answer = outbox_.on_frame(now, connection, frame, wire_bytes);
    if (answer.empty()) return;
    if (receiver_.on_record(now, answer, from, {.record = RecordId{}}) != StatusCode::accepted)
        return outbox_.hang_up(now, connection);
    context_.counters.count<&Stats::user_messages_received>();
}

void Messaging::on_joined(TimePoint now, const std::string& member) {
    outbox_.on_joined(now, member);
    receiver_.on_joined(now, member);
}

void Messaging::on_gone(TimePoint now, const NodeLeft& event) {
    calls_.on_gone(now, event.node.name, event.graceful);
    outbox_.on_gone(now, event.node.name, event.graceful);
    responder_.on_gone(now, event.node.name);
    receiver_.on_gone(now, event);
    // A member's port can close before we hear of its leave.
    if (failed_posts_ && !wants_posts(event.node.name)) failed_posts_->erase(event.node.name);
}

void Messaging::expire(TimePoint now) {
    context_.log.renew_if_due(now);
    broadcasts_.numbers().expire(now);
    receiver_.expire(now);
}

// --- a turn --------------------------------------------------------------------------------------

void Messaging::advance(TimePoint now) {
    loopback_.advance(now);
    report_outcomes();
    for (auto& restarts = outbox_.restarts(); !restarts.empty(); restarts.pop_front()) {
        calls_.on_restart(restarts.front().member, restarts.front().boot_id);
        if (restarts.front().is_news) context_.host.on_restart(restarts.front().member);
    }
    calls_.on_deadline(now);
    responder_.on_deadline(now);
}

void Messaging::report_outcomes() {
    for (auto& outcomes = outbox_.outcomes(); !outcomes.empty(); outcomes.pop_front())
        report(outcomes.front());
}

void Messaging::report(const Outcome& outcome) {
    if (outcome.operation != OpId{}) {
        const auto send = sends_.find(outcome.operation);
        if (send == sends_.end() || send->second.message_id != outcome.message_id)
            return calls_.on_outcome(outcome);
        Error error = outcome.error;
        if (outcome.status == StatusCode::no_handler)
            error =
                about_member(Errc::unhandled_topic, send->second.member, " has no handler for this message");
        sends_.erase(send);
        return context_.host.finish(outcome.operation, std::move(error), {});
    }
    if (failed_posts_ && outcome.is_post && wants_posts(outcome.member)) ++(*failed_posts_)[outcome.member];
    context_.counters.count<&Stats::posts_failed>();
    // An expired answer is not logged: its caller has seen its own timeout, and under overload
    // there are many.
    if (outcome.kind == Kind::answer && outcome.error.code == Errc::timed_out)
        return context_.counters.count<&Stats::requests_expired>();
    if (outcome.error.code != Errc::shutting_down)
        context_.log.write(LogLevel::warn, "a message on a topic has not reached {node}: {error}",
                           {{"node", outcome.member}, {"error", outcome.error}});
}

// The outbox goes first, so that replies, for which callers wait, precede confirmations.
void Messaging::flush(TimePoint now, Wire& wire) {
    inbox_.collect_answers();
    outbox_.flush(now, wire);
    inbox_.flush(now, wire);
}

TimePoint Messaging::next_deadline() const {
    if (deliveries_.size() > 0 || inbox_.has_work() || loopback_.has_work()) return TimePoint::min();
    const TimePoint next =
        std::min({outbox_.next_deadline(), calls_.next_deadline(), responder_.next_deadline()});
    if (!drain_) return next;
    return std::min(next,
                    drain_->phase == Drain::Phase::overtime ? drain_->deadline : drain_->end_of_patience);
}

}  // namespace memberlist::messaging
