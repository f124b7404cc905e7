#include "api/tables/table_watchers.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::api {

void TableWatchers::release_all() const {
    for (const auto& [key, watcher] : by_key_) watcher->release();
    for (const auto& watcher : newcomers_) watcher->release();
    for (const auto& watcher : waiting_) watcher->release();
}

bool TableWatchers::step(const SharedView& latest) {
    if (!walk_) {
        if (!needs_round(latest)) return false;
        begin_round(latest);
    } else if (!calls_.empty()) {
        const Call& call = calls_.back();
        call.watcher->call(
            {std::string(call.writer), std::string(call.key), std::optional<std::string>(call.value)});
        calls_.pop_back();
    } else if (!walk_->writers.empty()) {
        find_calls(*walk_);
    } else {
        end_walk();
    }
    return true;
}

bool TableWatchers::needs_round(const SharedView& latest) const {
    return !waiting_.empty() || (!is_empty() && latest != view_);
}

void TableWatchers::begin_round(const SharedView& latest) {
    forget_ended();
    walk_ = walk_between(by_key_.empty() ? latest : view_, *latest, nullptr);
    view_ = latest;
    newcomers_.swap(waiting_);
    ++round_;
}

TableWatchers::Walk TableWatchers::walk_between(SharedView before, const tables::View& after,
                                                SharedWatcher newcomer) {
    Walk walk{.before = std::move(before), .newcomer = std::move(newcomer)};
    after.visit_changes_since(*walk.before, [&](const std::string& writer, const auto&, const auto&) {
        walk.writers.emplace_back(writer);
    });
    std::ranges::reverse(walk.writers);
    return walk;
}

// Fills `calls_` with the watcher calls for the next few changes among the entries of the member
// that `walk` is comparing.
void TableWatchers::find_calls(Walk& walk) {
    constexpr std::size_t batch = 64;
    const std::string_view writer = walk.writers.back();
    const tables::WriterMap none;
    const auto map_in = [&](const tables::View& view) {
        const tables::WriterMap* const map = view.find(writer);
        return map != nullptr ? map : &none;
    };
    TableWatcher* const newcomer = walk.newcomer.get();
    if (newcomer != nullptr && walk.next_key.empty()) walk.next_key = newcomer->key();
    std::vector<Call> calls;
    std::size_t changes = 0;
    std::string_view stopped_at;
    const auto on_change = [&](std::string_view key, std::optional<std::string_view> value) {
        if (newcomer != nullptr && (!newcomer->watches(key) || newcomer->has_ended())) return false;
        if (++changes > batch || calls.size() >= batch) {
            stopped_at = key;
            return false;
        }
        add_calls({.watcher = newcomer, .writer = writer, .key = key, .value = value}, calls);
        return true;
    };
    map_in(*view_)->visit_changes_from(walk.next_key, *map_in(*walk.before), on_change);
    std::ranges::reverse(calls);
    calls_ = std::move(calls);
    walk.next_key = stopped_at;
    if (stopped_at.empty()) walk.writers.pop_back();
}

// Appends `call` to `calls`. If it names no watcher, appends one copy for each watcher of its key.
void TableWatchers::add_calls(Call call, std::vector<Call>& calls) const {
    if (call.watcher != nullptr) return calls.push_back(call);
    const auto add_those_at = [&](std::string_view key) {
        for (auto [entry, end] = by_key_.equal_range(key); entry != end; ++entry) {
            call.watcher = entry->second.get();
            if (call.watcher->watches(call.key) && !call.watcher->has_ended()) calls.push_back(call);
        }
    };
    for (const std::size_t length : prefix_lengths_) {
        if (length < call.key.size()) add_those_at(call.key.substr(0, length));
    }
    add_those_at(call.key);
}

// Called when two views have been compared completely. Begins to tell the next new watcher all
// existing entries, or ends the round if no new watcher is left.
void TableWatchers::end_walk() {
    if (newcomers_.empty()) {
        walk_.reset();
        if (by_key_.empty()) view_.reset();
        return;
    }
    const SharedWatcher& newcomer = newcomers_.front();
    Walk walk = walk_between(std::make_shared<tables::View>(), *view_, newcomer);
    if (newcomer->is_prefix()) prefix_lengths_.insert(newcomer->key().size());
    by_key_.emplace(newcomer->key(), newcomer);
    walk_ = std::move(walk);
    newcomers_.pop_front();
}

// Removes ended watchers from `by_key_`. Reporting a change must not cost time for each watcher, so
// we sweep the whole map only when it has doubled. Dropping ended watchers from the front is enough
// to notice that no watcher is left.
void TableWatchers::forget_ended() {
    const auto has_ended = [](const auto& entry) { return entry.second->has_ended(); };
    by_key_.erase(by_key_.begin(), std::ranges::find_if_not(by_key_, has_ended));
    if (by_key_.size() <= 2 * size_after_sweep_) return;
    std::erase_if(by_key_, has_ended);
    size_after_sweep_ = by_key_.size();
}

}  // namespace memberlist::api
