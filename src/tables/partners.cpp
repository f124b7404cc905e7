#include "tables/partners.hpp"

#include <algorithm>
#include <utility>

#include "base/backoff.hpp"

namespace memberlist::tables {

namespace {

constexpr std::size_t first_wave = 16;
constexpr std::size_t open_max = 256;
constexpr std::uint8_t unreached_max = 8;

}  // namespace

// A cluster that has doubled may have met another, whose holders do not look for us.
void Partners::add(const std::string& member) {
    partners_.try_emplace(member);
    if (partners_.size() + 1 >= 2 * fewest_members_) search_end_.reset();
    if (!search_end_ && open_ < first_wave) next_wave_ = TimePoint::min();
}

void Partners::remove(const std::string& member) {
    partners_.erase(member);
    fewest_members_ = std::min(fewest_members_, partners_.size() + 1);
}

void Partners::note_holder(std::string_view member) {
    const auto found = partners_.find(member);
    if (found == partners_.end() || std::exchange(found->second.is_holder, true)) return;
    if (due_after_ > 0 && next_wave_ == TimePoint::max()) next_wave_ = TimePoint::min();
}

// If it opens the table later, it searches for us.
void Partners::note_refusal(std::string_view member) {
    const auto found = partners_.find(member);
    if (found == partners_.end()) return;
    found->second.is_holder = false;
    found->second.next_attempt = TimePoint::max();
}

void Partners::ask_holders_after(Ticket ticket) {
    if (std::exchange(due_after_, ticket) < ticket && next_wave_ == TimePoint::max())
        next_wave_ = TimePoint::min();
}

std::vector<std::string> Partners::take_due(TimePoint now) {
    std::vector<std::string> due;
    const auto ask = [&](const std::vector<Entry*>& entries) {
        for (Entry* const entry : entries) {
            due.push_back(entry->first);
            entry->second.is_being_asked = true;
            ++open_;
        }
    };
    if (now >= next_wave_) ask(pick_wave(now));
    if (now >= next_tick_) ask(pick_at_tick(now));
    return due;
}

// Waves grow only while members are silent. The answers of many holders would repeat each other.
std::vector<Partners::Entry*> Partners::pick_wave(TimePoint now) {
    const auto has_any = [&](const auto& is_chosen) {
        return std::ranges::any_of(partners_, is_chosen, &Entry::second);
    };
    if (!search_end_) {
        fewest_members_ = partners_.size() + 1;
        if (!has_any(&Partner::is_unknown)) search_end_ = context_.last_ticket;
    }
    const auto is_due = [&](const Partner& partner) {
        return partner.is_holder ? partner.compared < due_after_ : !search_end_ && partner.is_unknown();
    };
    next_wave_ = has_any(is_due) ? now + context_.timing.round : TimePoint::max();
    return pick(std::min(first_wave + open_, open_max - std::min(open_, open_max)),
                [&](const Partner& partner) { return !partner.is_being_asked && is_due(partner); });
}

std::vector<Partners::Entry*> Partners::pick_at_tick(TimePoint now) {
    next_tick_ = now + jittered(context_.timing.compare, context_.rng);
    std::size_t holders = 1;
    std::vector<Entry*> picked = pick(1, [&](const Partner& partner) {
        if (partner.is_holder) ++holders;
        return partner.is_holder && !partner.is_being_asked;
    });
    // What this costs the members without tables does not grow with the number of holders.
    if (context_.rng.below(holders) != 0) return picked;
    auto other =
        pick(1, [](const Partner& partner) { return partner.is_unknown() && !partner.is_being_asked; });
    if (other.empty())
        other = pick(1, [&](const Partner& partner) {
            return !partner.is_holder && !partner.is_being_asked && partner.next_attempt <= now;
        });
    picked.insert(picked.end(), other.begin(), other.end());
    return picked;
}

void Partners::on_compared(TimePoint now, const std::string& member, Ticket ticket, Answer answer) {
    if (--open_ == 0 && answer > Answer::silent && next_wave_ != TimePoint::max()) next_wave_ = now;
    const auto found = partners_.find(member);
    if (found == partners_.end()) return;
    Partner& partner = found->second;
    partner.is_being_asked = false;
    partner.compared = std::max(partner.compared, ticket);
    if (answer <= Answer::silent && partner.next_attempt != TimePoint::max()) {
        if (partner.silences < UINT8_MAX) ++partner.silences;
        const Backoff pauses{context_.timing.compare, std::chrono::minutes(5)};
        // It may be the only holder. If it is down, it will soon cease to be a member.
        const bool stays_unknown = answer == Answer::unreached && last_answered_ == 0 &&
                                   partner.is_unknown() && partner.silences < unreached_max;
        if (!stays_unknown) partner.next_attempt = now + pauses.after(partner.silences);
    }
    if (answer >= Answer::unsettled) last_answered_ = std::max(last_answered_, ticket);
    if (answer == Answer::settled && !search_end_) search_end_ = context_.last_ticket;
}

bool Partners::are_compared_after(Ticket ticket) const {
    return search_end_ && std::ranges::all_of(partners_, [&](const Entry& entry) {
               return !entry.second.is_holder || (entry.second.compared > ticket && last_answered_ > ticket);
           });
}

// As each holder tells the next one by name, news passes all of them.
std::vector<std::string> Partners::pick_for_news() {
    const auto is_holder = [](const Entry& entry) { return entry.second.is_holder; };
    auto next = std::find_if(partners_.upper_bound(context_.self), partners_.end(), is_holder);
    if (next == partners_.end()) next = std::ranges::find_if(partners_, is_holder);
    if (next == partners_.end()) return {};
    std::vector<std::string> members{next->first};
    const auto is_another = [&](const Partner& any) { return any.is_holder && &any != &next->second; };
    for (const Entry* const entry : pick(2, is_another)) members.push_back(entry->first);
    return members;
}

std::vector<Partners::Entry*> Partners::pick(std::size_t most, FunctionRef<bool(const Partner&)> is_chosen) {
    std::vector<Entry*> all;
    for (Entry& entry : partners_) {
        if (is_chosen(entry.second)) all.push_back(&entry);
    }
    const std::size_t count = std::min(most, all.size());
    for (std::size_t i = 0; i < count; ++i)
        std::swap(all[i], all[i + static_cast<std::size_t>(context_.rng.below(all.size() - i))]);
    all.resize(count);
    return all;
}

}  // namespace memberlist::tables
