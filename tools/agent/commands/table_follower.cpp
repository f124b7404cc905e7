#include "agent/commands/table_follower.hpp"

#include <algorithm>
#include <utility>

#include "agent/commands/answer_text.hpp"
#include "agent/events/event_feed.hpp"
#include "agent/events/exact_bytes.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

void add_bytes(Json& object, const std::string& field, const std::string& bytes) {
    object[field] = bytes;
    add_base64_if_binary(field, bytes, object);
}

std::string table_event(const Json& data) { return "data: " + tools::json_text(data) + "\n\n"; }

// As TableSnapshot::changes_since(), but looks at only one key of each member.
std::vector<TableChange> changes_of_key(const std::string& key, const TableSnapshot& earlier,
                                        const TableSnapshot& later) {
    std::vector<TableChange> changes;
    for (TableEntry& entry : earlier.entries(key)) {
        if (!later.find(entry.member, key)) changes.push_back({std::move(entry.member), key, std::nullopt});
    }
    for (TableEntry& entry : later.entries(key)) {
        if (earlier.find(entry.member, key) != entry.value)
            changes.push_back({std::move(entry.member), key, std::move(entry.value)});
    }
    std::ranges::sort(changes, {}, &TableChange::member);
    return changes;
}

}  // namespace

Json entry_json(const TableChange& change) {
    Json object{{"member", change.member}, {"key", nullptr}, {"value", nullptr}};
    add_bytes(object, "key", change.key);
    if (change.value) add_bytes(object, "value", *change.value);
    add_base64_if_binary("member", change.member, object);
    return object;
}

TableFollower::TableFollower(AgentTables::Lease table, Options options, EventFeed& feed)
    : table_(std::move(table)),
      key_(std::move(options.key)),
      mark_(options.wants_mark ? Mark::awaits_catch_up : Mark::not_owed) {
    const auto on_change = [this, &feed](const TableChange&) {
        if (!has_news_.exchange(true)) feed.wake_followers();
    };
    watch_ = key_.empty() ? table_->watch(on_change) : table_->watch(key_, on_change);
}

std::string TableFollower::next() {
    constexpr std::size_t usual_bytes = std::size_t{16} * 1024;
    if (unsent_.empty()) collect_changes();
    std::string text;
    for (; !unsent_.empty() && text.size() < usual_bytes; unsent_.pop_front())
        text += table_event(entry_json(unsent_.front()));
    if (mark_ == Mark::follows_unsent && unsent_.empty()) {
        text += table_event({{"caught_up", true}, {"omitted_members", seen_.omitted_members().size()}});
        mark_ = Mark::not_owed;
    }
    return text;
}

void TableFollower::collect_changes() {
    // A table does not call its watchers when it has caught up with the other members, so poll for
    // that. This is prompt enough, because the HTTP server calls next() on a quiet stream whenever
    // it checks its clients.
    if (mark_ == Mark::awaits_catch_up && table_->is_caught_up()) {
        mark_ = Mark::follows_unsent;
        // Force a new snapshot: only one taken from now on is complete, and the watch's callback
        // may lag behind the table.
        has_news_ = true;
    }
    if (!has_news_.exchange(false)) return;
    const TableSnapshot earlier = std::exchange(seen_, table_->snapshot());
    for (TableChange& change :
         key_.empty() ? seen_.changes_since(earlier) : changes_of_key(key_, earlier, seen_))
        unsent_.push_back(std::move(change));
}

}  // namespace memberlist::agent
