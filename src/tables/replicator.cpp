#include "tables/replicator.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace memberlist::tables {

using Outcome = Replicas::Outcome;

Result<void> Replicator::write(std::string_view key, std::optional<std::string_view> value,
                               std::optional<TimePoint> end) {
    const std::uint64_t before = replicas_.position(context_.self).version;
    auto written = expiries_.set_after([&] { return replicas_.write(key, value); }, key, end);
    if (replicas_.position(context_.self).version != before) news_.add(context_.self, before);
    return written;
}

// --- what the cluster did ------------------------------------------------------------------------

void Replicator::on_joined(TimePoint now, const std::string& member) {
    if (member == context_.self || partners_.contains(member)) return;
    // A member in `disputed` was a suspect when we joined, and appears only now that it has refuted
    // the suspicion. It has been a member all along, so syncs must wait for it.
    partners_.add(context_.disputed.contains(member) ? Arrival(FromTheStart{}) : JoinedAt{now}, member);
    syncs_.on_joined();
    if (replicas_.on_return(now, member))
        pulls_.add(now, member, {.source = member, .noticed_at = ++context_.logical_time});
}

void Replicator::on_gone(TimePoint now, const std::string& member) {
    if (member == context_.self) return;
    partners_.remove(member);
    inquiries_.forget(member);
    pulls_.on_gone(member);
    replicas_.on_gone(now, member);
}

std::optional<Message> Replicator::read(const std::string& sender, BytesView payload, Message::Type first,
                                        Message::Type last) {
    auto message = decode_message(payload);
    if (!message || message->type < first || message->type > last) {
        context_.out.malformed_senders.push_back(sender);
        return std::nullopt;
    }
    partners_.note_holder(sender);
    return message;
}

void Replicator::on_news(TimePoint now, const std::string& sender, BytesView payload) {
    if (const auto news = read(sender, payload, Message::news, Message::news))
        accept_or_pull(now, sender, *news);
}

std::optional<Bytes> Replicator::on_request(TimePoint now, const std::string& sender, BytesView payload) {
    const auto request = read(sender, payload, Message::compare, Message::pull);
    if (!request) return std::nullopt;
    Bytes answer = begin_message(can_speak_for_others(sender) ? Message::settled_answer : Message::answer);
    if (request->type == Message::compare) {
        accept_or_pull(now, sender, *request);
        replicas_.answer_compare(request->digests, answer);
    } else {
        for (const Section& position : request->sections) replicas_.answer_pull(position, answer);
    }
    return answer;
}

// Whether to mark our answer as settled (complete), which lets the asker skip members that it
// cannot reach while it catches up. That requires that our answer leaves out no map that we know to
// exist. If the asker is the only other member that we know, the asker's other members are from a
// cluster that we have not met.
bool Replicator::can_speak_for_others(const std::string& asker) {
    return partners_.has_other_than(asker) && syncs_.is_caught_up() && !partners_.is_searching() &&
           !pulls_.is_far_behind(asker) && replicas_.view()->omitted.empty();
}

void Replicator::on_reply(TimePoint now, const std::string& sender, LogicalTime request,
                          std::error_code error, BytesView payload) {
    if (error == Errc::shutting_down)
        syncs_.fail_all({Errc::shutting_down, "this node has left the cluster"});
    const auto asked = asked_epochs_.extract(request);
    const Reply reply{
        .sender = sender,
        .request = request,
        .error = error,
        .answer = error ? std::nullopt : read(sender, payload, Message::answer, Message::settled_answer),
        .is_cut = payload.size() >= Replicas::answer_bytes,
        .asked_epoch = asked ? asked.mapped() : 0};
    if (compares_.erase(request) > 0) return on_compare_over(now, reply);
    if (pulls_.is_open(sender, request)) return on_pull_over(now, reply);
    if (reply.is_refusal()) on_refused(reply);
    inquiries_.on_question_over(now, sender, request, error == Errc::timed_out);
}

void Replicator::on_compare_over(TimePoint now, const Reply& reply) {
    using Answer = Partners::Answer;
    const Partners::Compare compare{reply.sender, reply.request};
    inquiries_.on_compare_over(reply.sender);
    if (!reply.answer) {
        if (reply.is_refusal()) on_refused(reply);
        return partners_.on_compared(now, compare, Answer::none);
    }
    const bool is_settled = reply.answer->type == Message::settled_answer;
    accept_or_pull(now, reply.sender, *reply.answer);
    // A settled answer names all members that hold the table, so we need not ask the other members.
    // We rely on that only while catching up: a member that we meet later may come from another
    // cluster, of which the answer's sender knows nothing. For the same reason, we must have joined
    // our seeds before the request was sent.
    if (is_settled && !syncs_.is_caught_up() && syncs_.was_node_ready_at(reply.request))
        partners_.note_all_named(now, reply.sender);
    partners_.on_compared(now, compare, is_settled ? Answer::settled : Answer::unsettled);
    for (const Section& section : reply.answer->sections) {
        if (is_of_unlisted_writer(section)) syncs_.on_unlisted_writer(now, section);
    }
}

// Whether the section shows entries of a writer that gossip has yet to tell us about. If we
// remember the section's epoch, the writer is not new, but has failed or left. A writer whose
// liveness is disputed (see DisputedMembers) counts even with an empty map, because it may have
// entries that the sender has not heard of.
bool Replicator::is_of_unlisted_writer(const Section& section) const {
    const bool may_have_entries = section.map_bytes > 0 || context_.disputed.contains(section.writer);
    return section.kind != Section::ended && may_have_entries && section.writer != context_.self &&
           !partners_.contains(section.writer) && replicas_.position(section.writer).epoch != section.epoch;
}

void Replicator::on_pull_over(TimePoint now, const Reply& reply) {
    Pulls::PendingPulls unmet = pulls_.finish(now, reply.sender, reply.error);
    if (reply.answer) {
        for (const Section& section : reply.answer->sections) {
            const auto pending = unmet.find(section.writer);
            if (pending != unmet.end() && take_pulled(now, reply, section, pending->second))
                unmet.erase(pending);
        }
    } else if (reply.is_refusal() && unmet.contains(reply.sender)) {
        on_refused(reply);
    }
    std::erase_if(unmet, [&](const auto& pending) {
        return !partners_.contains(pending.first) || (!reply.answer && pulls_.is_dispensable(pending));
    });
    if (unmet.empty()) return;
    syncs_.on_pull_failed(now);
    // If the asked member has answered or refused, it no longer has the map, and perhaps nobody
    // has. That does not count as a failed request.
    if (reply.answer || reply.is_refusal()) return;
    for (const auto& pending : unmet) pulls_.note_failure(pending);
    ++context_.out.failed_pulls;
}

// Applies a section from the answer to a pull, and queues another pull if that may help. Returns
// false if the section does not supply what `pending` asked for, and no further pull would.
bool Replicator::take_pulled(TimePoint now, const Reply& reply, const Section& section,
                             const Pulls::PendingPull& pending) {
    if (accept(now, section, {reply.sender, pending.pulled_epoch}, pending.is_news) != Outcome::lacking)
        return true;
    if (reply.is_cut) {
        pulls_.add(now, section.writer, pending);
        return true;
    }
    if (reply.sender == section.writer) return false;
    pulls_.add(now, section.writer,
               {.source = std::string(section.writer),
                .is_news = pending.is_news,
                .noticed_at = pending.noticed_at,
                .map_bytes = section.map_bytes});
    return true;
}

// The sender says that it lacks the table, which ends the sender's epoch. If we have learned of
// another epoch since our request, the sender may have opened the table after it refused, so no
// epoch ends.
void Replicator::on_refused(const Reply& reply) {
    if (replicas_.position(reply.sender).epoch != reply.asked_epoch) return;
    if (!partners_.note_refusal(reply.sender, reply.request)) return;
    pulls_.forget_failures(reply.sender);
    if (replicas_.end_epoch(reply.sender, reply.asked_epoch)) news_.add(reply.sender, 0);
}

Outcome Replicator::accept(TimePoint now, const Section& section, const Replicas::Origin& origin,
                           bool is_news) {
    const Evidence* const writer = partners_.evidence_of(section.writer);
    if (writer == nullptr) return Outcome::ignored;
    const Section before = is_news ? replicas_.position(section.writer) : Section{};
    const Outcome outcome = replicas_.accept(now, section, origin);
    if (outcome != Outcome::ignored && section.kind != Section::ended && !writer->is<Holder>())
        partners_.note_holder(section.writer);
    if (outcome == Outcome::changed || (outcome == Outcome::known && origin.sender == section.writer))
        pulls_.forget_failures(section.writer);
    if (outcome == Outcome::changed && is_news)
        news_.add(section.writer, before.epoch == section.epoch ? before.version : 0);
    return outcome;
}

// Applies each section of the message, or requests the map if the section only shows that we lack a
// version. Changes from answers to our requests are not passed on to other members: those have them
// already, and a newcomer would gossip the whole table.
void Replicator::accept_or_pull(TimePoint now, const std::string& sender, const Message& message) {
    const bool is_news = message.type < Message::answer;
    for (const Section& section : message.sections) {
        const Outcome outcome = accept(now, section, {sender, std::nullopt}, is_news);
        std::optional<LogicalTime> dropped;
        if (outcome == Outcome::lacking)
            dropped = pulls_.add(now, section.writer,
                                 {sender, section.epoch, section.version, is_news, ++context_.logical_time,
                                  section.map_bytes});
        if (outcome == Outcome::ask_writer) {
            // If the section says that an epoch has ended, there is no version to wait for,
            // whatever version it names.
            const std::uint64_t version = section.kind == Section::ended ? 0 : section.version;
            dropped = pulls_.add(now, section.writer,
                                 {std::string(section.writer), 0, version, is_news, ++context_.logical_time});
        }
        if (dropped) syncs_.on_answer_unused(now, *dropped);
    }
}

// --- a turn --------------------------------------------------------------------------------------

Outputs Replicator::advance(TimePoint now) {
    erase_expired(now);
    replicas_.expire(now);
    syncs_.advance(now);
    send_compares(now);
    inquiries_.send_due(now);
    pulls_.send_due(now);
    news_.send_due(now);
    note_asked_epochs();
    auto obstacle = syncs_.lasting_obstacle(now);
    if (!std::exchange(is_stuck_, obstacle.has_value())) context_.out.why_stuck = std::move(obstacle);
    return std::exchange(context_.out, {});
}

// When an application stops renewing its entries, all expire together. Each call erases only a few,
// so that the node's thread can answer probes in between.
void Replicator::erase_expired(TimePoint now) {
    constexpr int entries_per_turn = 64;
    for (int erased = 0; erased < entries_per_turn; ++erased) {
        const auto key = expiries_.first_due(now);
        if (!key) return;
        std::ignore = write(*key, std::nullopt);  // no limit refuses an erasure
    }
}

void Replicator::send_compares(TimePoint now) {
    Bytes payload;
    for (const auto& [member, id] : partners_.take_due(now, syncs_.polls())) {
        if (payload.empty()) payload = replicas_.compare();
        compares_.insert(id);
        context_.out.sends.push_back({.kind = Outputs::Send::plain_request,
                                      .member = member,
                                      .payload = payload,
                                      .request = id,
                                      .timeout = context_.timing.answer_timeout});
        // Until we have joined, even members that hold the table ack our pings and drop our
        // requests, so Inquiries would mistake them for members without tables.
        if (syncs_.is_node_ready()) inquiries_.on_asked(now, member);
    }
}

void Replicator::note_asked_epochs() {
    using Send = Outputs::Send;
    for (const Send& send : context_.out.sends) {
        if (send.kind == Send::plain_request || send.kind == Send::stream_request)
            asked_epochs_[send.request] = replicas_.position(send.member).epoch;
    }
}

TimePoint Replicator::next_deadline(TimePoint now) const {
    return std::min({partners_.next_deadline(), inquiries_.next_deadline(), syncs_.next_deadline(now),
                     news_.next_deadline(), expiries_.next_deadline(), pulls_.next_deadline(now)});
}

}  // namespace memberlist::tables
