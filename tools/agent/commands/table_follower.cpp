#include "agent/commands/table_follower.hpp"

#include <algorithm>
#include <utility>

#include "agent/commands/answer_text.hpp"
#include "agent/events/event_feed.hpp"
#include "agent/events/exact_bytes.hpp"

namespace memberlist::agent {

namespace {

std::string table_event(const std::string& json) { return "data: " + json + "\n\n"; }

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

void write_entry(std::string_view member, std::string_view key, std::optional<std::string_view> value,
                 tools::JsonWriter& out) {
    out.open('{').key("member").text(member).key("key").text(key).key("value");
    value ? out.text(*value) : out.value(nullptr);
    Json exact;
    add_base64_if_binary("key", key, exact);
    add_base64_if_binary("value", value.value_or(""), exact);
    add_base64_if_binary("member", member, exact);
    out.fields(exact).close('}');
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
    for (; !unsent_.empty() && text.size() < usual_bytes; unsent_.pop_front()) {
        tools::JsonWriter json;
        write_entry(unsent_.front().member, unsent_.front().key, unsent_.front().value, json);
        text += table_event(json.take());
    }
    if (mark_ == Mark::follows_unsent && unsent_.empty()) {
        text += table_event(
            tools::json_text({{"caught_up", true}, {"omitted_members", seen_.omitted_members().size()}}));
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
