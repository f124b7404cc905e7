#include "tables/syncs.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/backoff.hpp"
#include "base/deadline.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tables {

namespace {

std::string list_of(const std::vector<std::string>& members) {
    constexpr std::size_t named_max = 5;
    std::string text;
    for (std::size_t i = 0; i < std::min(members.size(), named_max); ++i)
        text.append(i == 0 ? "" : ", ").append(render_text(members[i], name_bytes_shown, TextForm::quoted));
    if (members.size() > named_max) text += " and " + std::to_string(members.size() - named_max) + " more";
    return text;
}

std::string entries_missing_from(const std::vector<std::string>& sources) {
    return "entries have not arrived from " + list_of(sources) +
           "; large answers need a TCP connection from there to this node";
}

}  // namespace

void Syncs::assert_invariants() const {
#ifndef NDEBUG
    MEMBERLIST_ASSERT(is_node_ready() || !is_caught_up());
    const auto is_since_ready = [&](LogicalTime time) {
        return was_node_ready_at(time) && time <= context_.logical_time;
    };
    for (const auto& [caller, sync] : syncs_) {
        const auto* const poll = std::get_if<Poll>(&sync.stage);
        const auto* const pulling = std::get_if<Pulling>(&sync.stage);
        MEMBERLIST_ASSERT(std::holds_alternative<AwaitingJoin>(sync.stage) ? sync.restarts == 0
                                                                           : is_node_ready());
        MEMBERLIST_ASSERT(poll == nullptr || is_since_ready(poll->begun));
        MEMBERLIST_ASSERT(pulling == nullptr || is_since_ready(pulling->up_to));
        MEMBERLIST_ASSERT(!std::holds_alternative<Resting>(sync.stage) || sync.restarts > 0);
        MEMBERLIST_ASSERT(caller != the_table || !sync.deadline);
    }
#endif
}

void Syncs::begin(TimePoint now, OpId id, Duration timeout) {
    syncs_[id] = {.deadline = deadline_after(now, timeout)};
}

void Syncs::fail_all(const Error& why) {
    std::erase_if(syncs_, [&](const auto& entry) {
        if (entry.first) context_.out.ended_syncs.push_back({*entry.first, why});
        return entry.first.has_value();
    });
}

// When the first other member appears, the table's own sync starts over. A sync that ran while the
// node was alone says nothing about the cluster.
void Syncs::on_joined() {
    if (!std::exchange(has_met_a_member_, true)) syncs_[the_table] = {};
}

// After a request for a map has failed, each sync polls the members again: only new answers show
// what is still missing, and which other member has it.
void Syncs::on_pull_failed(TimePoint now) {
    for (auto& [caller, sync] : syncs_) restart(now, sync);
}

// We are not going to fetch a version that a member's answer named at the time `named`, so the
// syncs that need that version poll the members again. A sync that began fetching before that time
// does not need it.
void Syncs::on_answer_unused(TimePoint now, LogicalTime named) {
    for (auto& [caller, sync] : syncs_) {
        const auto* const pulling = std::get_if<Pulling>(&sync.stage);
        if (pulling == nullptr || named <= pulling->up_to) restart(now, sync);
    }
}

// An answer has entries of a writer that is not in our member list. Gossip should soon tell us that
// the writer has joined, or tell the answer's sender that the writer has gone, so young syncs poll
// again. Older syncs take the writer to be outside the cluster, or they might never end. But a
// disputed writer is known to belong to the cluster, so its entries are awaited until the dispute
// ends.
void Syncs::on_unlisted_writer(TimePoint now, const Section& section) {
    const bool is_awaited = section.map_bytes > 0 && context_.disputed.contains(section.writer);
    for (auto& [caller, sync] : syncs_) {
        if (is_awaited || now < sync.first_poll + context_.timing.answer_timeout) restart(now, sync);
    }
}

void Syncs::restart(TimePoint now, Sync& sync) const {
    if (std::holds_alternative<AwaitingJoin>(sync.stage) || std::holds_alternative<Resting>(sync.stage))
        return;
    const Backoff pauses{context_.timing.round, context_.timing.answer_timeout};
    sync.stage = Resting{sync.restarts == 0 ? now : now + pauses.after(sync.restarts)};
    ++sync.restarts;
}

void Syncs::advance(TimePoint now) {
    assert_invariants();
    bool has_synced = false;
    for (auto next = syncs_.begin(); next != syncs_.end();) {
        const auto entry = next++;
        const Caller& caller = entry->first;
        Sync& sync = entry->second;
        const bool is_done = advance(now, sync);
        if (!is_done && (!sync.deadline || now < *sync.deadline)) continue;
        if (caller)
            context_.out.ended_syncs.push_back(
                {*caller, is_done ? result() : Error{Errc::timed_out, "timed out: " + obstacle(now, sync)}});
        has_synced = has_synced || is_done;
        syncs_.erase(entry);
    }
    if (has_synced) syncs_.erase(the_table);
    assert_invariants();
}

bool Syncs::advance(TimePoint now, Sync& sync) {
    const auto begin_poll = [&] {
        sync.stage =
            Poll{.begun = ++context_.logical_time, .skips_from = now + context_.timing.answer_timeout};
    };
    if (std::holds_alternative<AwaitingJoin>(sync.stage) && is_node_ready()) {
        sync.first_poll = now;
        begin_poll();
    }
    if (const auto* rest = std::get_if<Resting>(&sync.stage); rest != nullptr && now >= rest->until)
        begin_poll();
    if (const auto* poll = std::get_if<Poll>(&sync.stage);
        poll != nullptr && partners_.has_heard_enough(now, *poll) && awaited_suspects(*poll).empty())
        sync.stage = Pulling{context_.logical_time};
    const auto* const pulling = std::get_if<Pulling>(&sync.stage);
    return pulling != nullptr && !pulls_.lacks_any_up_to(now, pulling->up_to);
}

TimePoint Syncs::next_deadline(TimePoint now) const {
    TimePoint next = TimePoint::max();
    for (const auto& [caller, sync] : syncs_) {
        if (sync.deadline) next = std::min(next, *sync.deadline);
        if (const auto* rest = std::get_if<Resting>(&sync.stage)) next = std::min(next, rest->until);
        if (const auto* poll = std::get_if<Poll>(&sync.stage); poll != nullptr && now < poll->skips_from)
            next = std::min(next, poll->skips_from);
    }
    return next;
}

std::vector<Poll> Syncs::polls() const {
    std::vector<Poll> polls;
    for (const auto& [caller, sync] : syncs_) {
        if (const auto* poll = std::get_if<Poll>(&sync.stage)) polls.push_back(*poll);
    }
    return polls;
}

// The nodes that were suspects when we joined, and are not in our member list yet. Each may be the
// only one with some entries, so a poll waits for them until a member with an up-to-date table has
// answered (rule 3 of "Syncing" in docs/internals/tables.md).
std::vector<std::string> Syncs::awaited_suspects(const Poll& poll) const {
    std::vector<std::string> names;
    if (partners_.has_settled_answer(poll)) return names;
    for (const auto& [name, until] : context_.disputed) {
        if (!partners_.contains(name)) names.push_back(name);
    }
    return names;
}

Error Syncs::result() const {
    const std::vector<std::string>& omitted = replicas_.view()->omitted;
    if (omitted.empty()) return Errc::ok;
    return {Errc::limit_exceeded,
            list_of({omitted.front()}) + " has entries that do not fit the table's limit total_bytes"};
}

std::string Syncs::obstacle(TimePoint now, const Sync& sync) const {
    if (std::holds_alternative<AwaitingJoin>(sync.stage)) return "this node has not joined its seeds yet";
    if (const auto* poll = std::get_if<Poll>(&sync.stage)) {
        if (const auto awaited = partners_.awaited(now, *poll); !awaited.empty())
            return "no answer has come from " + list_of(awaited);
        if (const auto suspects = awaited_suspects(*poll); !suspects.empty())
            return "no answer has come from " + list_of(suspects) + ", whom the cluster suspects";
    }
    if (const auto sources = pulls_.sources(); !sources.empty()) return entries_missing_from(sources);
    return "the holders do not agree yet on who is a member";
}

// Describes what keeps the table from catching up. The text becomes a warning, so harmless delays
// are left out. `wait_max` gives a crashed member time to be declared failed. A join that hangs has
// a warning of its own. A slow link is no obstacle while maps keep arriving.
std::optional<std::string> Syncs::lasting_obstacle(TimePoint now) const {
    const Duration wait_max = 10 * context_.timing.answer_timeout;
    if (const auto own = syncs_.find(the_table); own != syncs_.end()) {
        const Sync& sync = own->second;
        TimePoint since = sync.first_poll;
        if (std::holds_alternative<Pulling>(sync.stage))
            since = std::max(since, pulls_.last_progress().value_or(since));
        if (!std::holds_alternative<AwaitingJoin>(sync.stage) && now - since >= wait_max)
            return obstacle(now, sync);
    }
    if (pulls_.keeps_failing()) return entries_missing_from(pulls_.sources());
    return std::nullopt;
}

}  // namespace memberlist::tables
