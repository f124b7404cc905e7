#include "tables/replicator.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::tables {

using Outcome = Replicas::Outcome;

Result<void> Replicator::write(std::string_view key, std::optional<std::string_view> value) {
    const std::uint64_t version = replicas_.position(context_.self).version;
    const auto has_changed = replicas_.write(key, value);
    if (!has_changed) return has_changed.error();
    if (*has_changed) news_.add(context_.self, version);
    return {};
}

// --- what the cluster did ------------------------------------------------------------------------

void Replicator::on_joined(TimePoint now, const std::string& member) {
    if (member == context_.self || partners_.contains(member)) return;
    partners_.add(member);
    if (replicas_.on_return(now, member))
        pulls_.add(now, member, {.source = member, .ticket = ++context_.last_ticket});
}

void Replicator::on_gone(TimePoint now, const std::string& member) {
    if (member == context_.self) return;
    partners_.remove(member);
    pulls_.forget(member);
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
    const auto search_end = partners_.search_end();
    const bool is_settled = search_end && !pulls_.lacks_any_up_to(now, *search_end);
    Bytes answer = begin_message(is_settled ? Message::settled_answer : Message::answer);
    if (request->type == Message::compare) {
        accept_or_pull(now, sender, *request);
        replicas_.answer_compare(request->digests, answer);
    } else {
        for (const Section& position : request->sections) replicas_.answer_pull(position, answer);
    }
    return answer;
}

void Replicator::on_reply(TimePoint now, const std::string& sender, Ticket request, std::error_code error,
                          BytesView payload) {
    const bool is_refused = error == Errc::unhandled_topic;
    const bool is_silent = error == Errc::timed_out || error == Errc::incompatible_protocol;
    std::optional<Message> answer;
    if (!error) answer = read(sender, payload, Message::answer, Message::settled_answer);
    if (const auto compare = compares_.extract(request)) {
        using Answer = Partners::Answer;
        Answer how = error == Errc::timed_out ? Answer::unreached : Answer::silent;
        if (is_refused) {
            how = Answer::refused;
            on_refused(sender, compare.mapped());
        }
        if (answer) {
            how = answer->type == Message::settled_answer ? Answer::settled : Answer::unsettled;
            accept_or_pull(now, sender, *answer);
        }
        return partners_.on_compared(now, sender, request, how);
    }
    const Pulls::Wishes wishes = pulls_.finish(sender, is_silent);
    if (answer) return on_pulled(now, sender, *answer, payload.size() >= Replicas::answer_bytes, wishes);
    if (const auto own = wishes.find(sender); is_refused && own != wishes.end())
        on_refused(sender, own->second.pulled_run);
    if (!std::ranges::all_of(wishes, [&](const auto& wish) { return pulls_.is_dispensable(wish); }))
        restart_syncs();
}

// A refusal says nothing about a run that we have learned of since our request.
void Replicator::on_refused(const std::string& sender, std::uint64_t run) {
    if (replicas_.position(sender).run != run) return;
    partners_.note_refusal(sender);
    if (replicas_.end_run(sender, run)) news_.add(sender, 0);
}

Outcome Replicator::accept(TimePoint now, const Section& section, const Replicas::Origin& origin,
                           bool is_news) {
    if (!partners_.contains(section.writer)) return Outcome::ignored;
    const Section before = replicas_.position(section.writer);
    const Outcome outcome = replicas_.accept(now, section, origin);
    if (outcome != Outcome::ignored && section.kind != Section::ended) partners_.note_holder(section.writer);
    if (outcome == Outcome::changed && is_news)
        news_.add(section.writer, before.run == section.run ? before.version : 0);
    return outcome;
}

// What we learn by asking is old, and the others have it. A newcomer must not gossip all of that.
void Replicator::accept_or_pull(TimePoint now, const std::string& sender, const Message& message) {
    const bool is_news = message.type < Message::answer;
    for (const Section& section : message.sections) {
        const Outcome outcome = accept(now, section, {sender, std::nullopt}, is_news);
        if (outcome == Outcome::lacking)
            pulls_.add(
                now, section.writer,
                {sender, section.run, section.version, is_news, ++context_.last_ticket, section.map_bytes});
        if (outcome == Outcome::ask_writer)
            pulls_.add(now, section.writer,
                       {std::string(section.writer), 0, 0, is_news, ++context_.last_ticket});
    }
}

void Replicator::on_pulled(TimePoint now, const std::string& sender, const Message& answer, bool is_cut,
                           const Pulls::Wishes& wishes) {
    for (const Section& section : answer.sections) {
        const auto found = wishes.find(section.writer);
        if (found == wishes.end()) continue;
        const auto& [writer, wish] = *found;
        if (accept(now, section, {sender, wish.pulled_run}, wish.is_news) != Outcome::lacking) continue;
        if (is_cut) {
            pulls_.add(now, writer, wish);
        } else if (sender != writer) {
            pulls_.add(now, writer, {writer, 0, 0, wish.is_news, wish.ticket, section.map_bytes});
        } else {
            restart_syncs();
        }
    }
    if (answer.sections.size() < wishes.size()) restart_syncs();
}

// --- a turn --------------------------------------------------------------------------------------

Outputs Replicator::advance(TimePoint now) {
    replicas_.expire(now);
    Ticket latest_sync = 0;
    for (const auto& [id, sync] : syncs_) latest_sync = std::max(latest_sync, sync.begun);
    partners_.ask_holders_after(latest_sync);
    Bytes compare;
    for (const std::string& member : partners_.take_due(now)) {
        if (compare.empty()) compare = replicas_.compare();
        compares_[++context_.last_ticket] = replicas_.position(member).run;
        context_.out.sends.push_back({member, compare, context_.last_ticket, context_.timing.patience});
    }
    pulls_.send_due(now);
    news_.send_due(now);
    advance_syncs(now);
    return std::exchange(context_.out, {});
}

// A pull has not brought what a sync may be waiting for. Only new compares show what is missing.
void Replicator::restart_syncs() {
    for (auto& [id, sync] : syncs_) sync = {.begun = ++context_.last_ticket};
}

void Replicator::advance_syncs(TimePoint now) {
    for (auto& [id, sync] : syncs_) {
        if (!sync.compared && partners_.are_compared_after(sync.begun)) sync.compared = context_.last_ticket;
        if (sync.compared && !pulls_.lacks_any_up_to(now, *sync.compared)) context_.out.synced.push_back(id);
    }
    for (const OpId id : context_.out.synced) syncs_.erase(id);
}

}  // namespace memberlist::tables
