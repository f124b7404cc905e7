#include "tables/pulls.hpp"

#include <algorithm>

#include "base/backoff.hpp"

namespace memberlist::tables {

namespace {

constexpr std::size_t sources_max = 32;  // without those that have stalled
constexpr std::size_t wishes_per_pull = 4'096;

}  // namespace

void Pulls::add(TimePoint now, std::string_view writer, Wish wish) {
    const auto [found, is_new] = waiting_.try_emplace(std::string(writer), wish);
    Wish& known = found->second;
    wish.ticket = known.ticket = std::min(known.ticket, wish.ticket);
    wish.is_news = known.is_news = known.is_news || wish.is_news;
    if (is_new || has_stalled(now, wish.source)) return;
    const bool promises_more = known.run != 0 && (wish.run != known.run || wish.version > known.version);
    if (promises_more || has_stalled(now, known.source)) known = std::move(wish);
}

void Pulls::send_due(TimePoint now) {
    const auto busy = static_cast<std::size_t>(
        std::ranges::count_if(open_, [&](const auto& pull) { return now < pull.second.stalls_at; }));
    std::map<std::string, Wishes> by_source;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const auto entry = next++;
        const auto& [writer, wish] = *entry;
        if (open_.contains(wish.source)) continue;
        if (busy + by_source.size() >= sources_max && !by_source.contains(wish.source)) continue;
        if (replicas_.has(writer, wish.run, wish.version)) {
            waiting_.erase(entry);
        } else if (!is_under_way(now, writer)) {
            Wishes& wishes = by_source[wish.source];
            if (wishes.size() < wishes_per_pull) wishes.insert(waiting_.extract(entry));
        }
    }
    for (auto& [source, wishes] : by_source) send(now, source, std::move(wishes));
}

// Only the timeout tells us of a lost answer. It allows for a megabyte a second, and doubles.
void Pulls::send(TimePoint now, const std::string& source, Wishes wishes) {
    Bytes request = begin_message(Message::pull);
    std::size_t answer_bytes = 0;
    for (auto& [writer, wish] : wishes) {
        const Section position = replicas_.position(writer);
        wish.pulled_run = position.run;
        append_section(position, request);
        if (answer_bytes < Replicas::answer_bytes) answer_bytes += wish.map_bytes;
    }
    const Timing& timing = context_.timing;
    const Backoff timeouts{timing.answer_timeout + std::chrono::microseconds(answer_bytes),
                           timing.pull_timeout};
    context_.out.sends.push_back({.kind = Outputs::Send::plain_request,
                                  .member = source,
                                  .payload = std::move(request),
                                  .request = ++context_.last_ticket,
                                  .timeout = timeouts.after(timeouts_[source] + 1)});
    open_[source] = {context_.last_ticket, now + timing.answer_timeout, std::move(wishes)};
}

Pulls::Wishes Pulls::finish(const std::string& source, bool has_timed_out) {
    ++timeouts_[source];
    if (!has_timed_out) timeouts_.erase(source);
    auto pull = open_.extract(source);
    return pull.empty() ? Wishes() : std::move(pull.mapped().wishes);
}

bool Pulls::is_open(const std::string& source, Ticket request) const {
    const auto pull = open_.find(source);
    return pull != open_.end() && pull->second.request == request;
}

void Pulls::note_failure(const Wishes::value_type& entry) {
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

// A writer that we cannot reach may have been confirmed by others.
bool Pulls::is_dispensable(const Wishes::value_type& entry) const {
    const auto& [writer, wish] = entry;
    const std::uint64_t run = wish.run != 0 ? wish.run : replicas_.position(writer).run;
    return replicas_.has(writer, run, wish.version) || replicas_.is_former(writer, run);
}

bool Pulls::lacks_any_up_to(TimePoint now, Ticket ticket) const {
    const auto is_lacking = [&](const Wishes::value_type& entry) {
        const auto& [writer, wish] = entry;
        return wish.ticket <= ticket && !replicas_.has(writer, wish.run, wish.version) &&
               !(has_stalled(now, wish.source) && is_dispensable(entry));
    };
    return has_any(is_lacking);
}

bool Pulls::is_far_behind(std::string_view except) const {
    return failures_.size() > failures_.count(except) || has_any([&](const Wishes::value_type& entry) {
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

bool Pulls::has_any(FunctionRef<bool(const Wishes::value_type&)> is_chosen) const {
    return std::ranges::any_of(waiting_, is_chosen) || std::ranges::any_of(open_, [&](const auto& pull) {
               return std::ranges::any_of(pull.second.wishes, is_chosen);
           });
}

bool Pulls::has_stalled(TimePoint now, const std::string& source) const {
    const auto pull = open_.find(source);
    return pull != open_.end() && now >= pull->second.stalls_at;
}

bool Pulls::is_under_way(TimePoint now, const std::string& writer) const {
    return std::ranges::any_of(open_, [&](const auto& pull) {
        return now < pull.second.stalls_at && pull.second.wishes.contains(writer);
    });
}

}  // namespace memberlist::tables
