#include "tables/pulls.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/backoff.hpp"

namespace memberlist::tables {

namespace {

// The most members that we pull from at once, not counting stalled pulls.
constexpr std::size_t sources_max = 32;
constexpr std::size_t maps_per_pull = 4'096;
// We turn to other members if the member that we pull from seems slower than 8 Mbit/s.
constexpr Duration usual_time_per_byte = std::chrono::microseconds(1);
// The bytes of stalled pulls are assumed to arrive at 1 Mbit/s. The slow link may be our own, and
// then each further pull would make all the others late.
constexpr Duration slow_time_per_byte = std::chrono::microseconds(8);
// A pull's timeout allows for a link of 0.5 Mbit/s, because the bytes of an answer that we give up
// would have to cross the link again.
constexpr Duration longest_time_per_byte = std::chrono::microseconds(16);

Duration time_for(std::size_t bytes, Duration per_byte) {
    return static_cast<Duration::rep>(bytes) * per_byte;
}

}  // namespace

std::optional<LogicalTime> Pulls::add(TimePoint now, std::string_view writer, PendingPull pending) {
    pending.is_epoch_from_writer |= pending.source == writer && pending.epoch != 0;
    if (!pending.is_news) pending.answered_version = pending.version;
    const auto [found, is_new] = waiting_.try_emplace(std::string(writer), pending);
    if (is_new) return std::nullopt;
    PendingPull& known = found->second;
    // Epochs are random, so only the writer can say which is current. Another member may have been
    // cut off, and still name an epoch that has ended.
    const bool is_overruled =
        known.is_epoch_from_writer && !pending.is_epoch_from_writer && pending.epoch != 0;
    const bool promises_more =
        known.epoch != 0 && (pending.epoch == known.epoch ? pending.version > known.version : !is_overruled);
    if (!has_stalled(now, pending.source) && (promises_more || has_stalled(now, known.source)))
        std::swap(known, pending);

    const PendingPull& dropped = pending;
    const bool is_same_epoch = dropped.epoch == known.epoch;
    known.noticed_at = std::min(known.noticed_at, dropped.noticed_at);
    known.is_news |= dropped.is_news;
    known.is_epoch_from_writer |= is_same_epoch && dropped.is_epoch_from_writer;
    // A pull without an epoch fetches whatever the writer has, so it also covers the dropped pull's
    // version.
    if (known.epoch == 0) known.version = std::max(known.version, dropped.version);
    if (!is_same_epoch && known.epoch != 0 && dropped.epoch != 0) return std::nullopt;
    if (dropped.answered_version > known.version) return dropped.noticed_at;
    known.answered_version = std::max(known.answered_version, dropped.answered_version);
    return std::nullopt;
}

void Pulls::send_due(TimePoint now) {
    Load load = load_at(now);
    for (auto& [source, pull] : take_due(now, load)) send(now, source, std::move(pull), load);
}

Pulls::Load Pulls::load_at(TimePoint now) const {
    Load load;
    for (const auto& [source, pull] : open_) {
        if (now < pull.stalls_at) {
            ++load.busy_sources;
            load.awaited_bytes += pull.bulk_bytes;
        } else {
            load.stalled_bytes += pull.bulk_bytes;
        }
    }
    return load;
}

// The estimated size of the answer to this pull, for pacing. A change that fits a packet counts as
// zero, so that it never waits for large answers.
std::size_t Pulls::bulk_bytes_of(const PendingPulls::value_type& entry) const {
    const auto& [writer, pending] = entry;
    const std::size_t bytes = replicas_.missing_bytes({.writer = writer,
                                                       .epoch = pending.epoch,
                                                       .version = pending.version,
                                                       .map_bytes = pending.map_bytes});
    return bytes > context_.packet_bytes ? bytes : 0;
}

// The waiting pulls whose source has no pull open. The oldest comes first, so that no busy writer
// starves another, and a stalled pull is repeated last.
std::vector<Pulls::PendingPulls::iterator> Pulls::oldest_first() {
    std::vector<PendingPulls::iterator> all;
    for (auto entry = waiting_.begin(); entry != waiting_.end(); ++entry) {
        if (!open_.contains(entry->second.source)) all.push_back(entry);
    }
    std::ranges::sort(all, {}, [](PendingPulls::iterator entry) { return entry->second.noticed_at; });
    return all;
}

// Decides which pending pulls are pulled now, and adds their bytes to `load`.
Pulls::BySource Pulls::take_due(TimePoint now, Load& load) {
    BySource due;
    for (const auto entry : oldest_first()) {
        const auto& [writer, pending] = *entry;
        if (load.busy_sources + due.size() >= sources_max && !due.contains(pending.source)) continue;
        if (replicas_.has(writer, pending.epoch, pending.version)) {
            waiting_.erase(entry);
            continue;
        }
        const std::size_t bytes = bulk_bytes_of(*entry);
        if ((bytes > 0 && load.awaited_bytes >= Replicas::answer_bytes) || is_under_way(now, writer))
            continue;
        Pull& pull = due[pending.source];
        if (pull.wanted.size() == maps_per_pull) continue;
        pull.wanted.insert(waiting_.extract(entry));
        pull.bulk_bytes += bytes;
        load.awaited_bytes += bytes;
    }
    return due;
}

// Only its timeout reveals that a pull's answer is lost, so the timeout starts short. It doubles
// each time the source times out, in case the link is merely slow.
void Pulls::send(TimePoint now, const std::string& source, Pull pull, const Load& load) {
    MEMBERLIST_ASSERT(!open_.contains(source));
    MEMBERLIST_ASSERT(!pull.wanted.empty() && pull.wanted.size() <= maps_per_pull);
    Bytes request = begin_message(Message::pull);
    std::size_t most_bytes = 0;  // the source may have to send whole maps after all
    for (auto& [writer, pending] : pull.wanted) {
        MEMBERLIST_ASSERT(pending.source == source);
        MEMBERLIST_ASSERT(!is_under_way(now, writer));
        MEMBERLIST_ASSERT(pending.answered_version <= pending.version);
        const Section position = replicas_.position(writer);
        pending.pulled_epoch = position.epoch;
        append_section(position, request);
        if (most_bytes < Replicas::answer_bytes) most_bytes += pending.map_bytes;
    }
    const Timing& timing = context_.timing;
    const Load ahead = pull.bulk_bytes > 0 ? load : Load{};
    const Backoff timeouts{timing.answer_timeout + time_for(most_bytes, usual_time_per_byte),
                           timing.pull_timeout};
    pull.request = ++context_.logical_time;
    pull.stalls_at = now + timing.answer_timeout + time_for(ahead.awaited_bytes, usual_time_per_byte) +
                     time_for(ahead.stalled_bytes, slow_time_per_byte);
    context_.out.sends.push_back(
        {.kind = Outputs::Send::plain_request,
         .member = source,
         .payload = std::move(request),
         .request = pull.request,
         .timeout = timeouts.after(timeouts_[source] + 1) +
                    time_for(ahead.awaited_bytes + ahead.stalled_bytes, longest_time_per_byte)});
    open_[source] = std::move(pull);
}

TimePoint Pulls::next_deadline(TimePoint now) const {
    TimePoint next = TimePoint::max();
    if (waiting_.empty()) return next;
    for (const auto& [source, pull] : open_) {
        if (now < pull.stalls_at) next = std::min(next, pull.stalls_at);
    }
    return next;
}

Pulls::PendingPulls Pulls::finish(TimePoint now, const std::string& source, std::error_code error) {
    MEMBERLIST_ASSERT(open_.contains(source));
    ++timeouts_[source];
    if (error != Errc::timed_out) timeouts_.erase(source);
    auto pull = open_.extract(source);
    if (pull.empty()) return {};
    if (!error && pull.mapped().bulk_bytes > 0) last_progress_ = now;
    return std::move(pull.mapped().wanted);
}

bool Pulls::is_open(const std::string& source, LogicalTime request) const {
    const auto pull = open_.find(source);
    return pull != open_.end() && pull->second.request == request;
}

void Pulls::note_failure(const PendingPulls::value_type& entry) {
    Failures& failures = failures_[entry.first];
    failures.last_source = entry.second.source;
    ++failures.in_a_row;
}

void Pulls::forget_failures(std::string_view writer) {
    if (const auto found = failures_.find(writer); found != failures_.end()) failures_.erase(found);
}

void Pulls::on_gone(const std::string& member) {
    timeouts_.erase(member);
    failures_.erase(member);
}

// Whether the version that `entry` asks for need not be fetched any more, because other members
// have meanwhile supplied it, or its epoch has ended.
bool Pulls::is_dispensable(const PendingPulls::value_type& entry) const {
    const auto& [writer, pending] = entry;
    const std::uint64_t epoch = pending.epoch != 0 ? pending.epoch : replicas_.position(writer).epoch;
    return replicas_.has(writer, epoch, pending.version) || replicas_.is_former(writer, epoch);
}

bool Pulls::lacks_any_up_to(TimePoint now, LogicalTime time) const {
    const auto is_lacking = [&](const PendingPulls::value_type& entry) {
        const auto& [writer, pending] = entry;
        return pending.noticed_at <= time && !replicas_.has(writer, pending.epoch, pending.version) &&
               !(has_stalled(now, pending.source) && is_dispensable(entry));
    };
    return has_any(is_lacking);
}

bool Pulls::is_far_behind(std::string_view except) const {
    return failures_.size() > failures_.count(except) || has_any([&](const PendingPulls::value_type& entry) {
               return entry.first != except && !replicas_.shows(entry.first);
           });
}

bool Pulls::keeps_failing() const {
    constexpr std::size_t failures_max = 4;
    return std::ranges::any_of(failures_,
                               [](const auto& entry) { return entry.second.in_a_row >= failures_max; });
}

std::vector<std::string> Pulls::sources() const {
    std::set<std::string> sources;
    for (const auto& [source, pull] : open_) sources.insert(source);
    for (const auto& [writer, failures] : failures_) sources.insert(failures.last_source);
    return {sources.begin(), sources.end()};
}

bool Pulls::has_any(FunctionRef<bool(const PendingPulls::value_type&)> is_chosen) const {
    return std::ranges::any_of(waiting_, is_chosen) || std::ranges::any_of(open_, [&](const auto& pull) {
               return std::ranges::any_of(pull.second.wanted, is_chosen);
           });
}

bool Pulls::has_stalled(TimePoint now, const std::string& source) const {
    const auto pull = open_.find(source);
    return pull != open_.end() && now >= pull->second.stalls_at;
}

bool Pulls::is_under_way(TimePoint now, const std::string& writer) const {
    return std::ranges::any_of(open_, [&](const auto& pull) {
        return now < pull.second.stalls_at && pull.second.wanted.contains(writer);
    });
}

}  // namespace memberlist::tables
