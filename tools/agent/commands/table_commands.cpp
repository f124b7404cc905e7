// The commands that write, read and follow tables.
#include <atomic>

#include "agent/commands/command_table.hpp"
#include "agent/node/agent_tables.hpp"
#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

Result<AgentTables::Lease> open_table(Controlled& node, const Json& arguments) {
    if (node.tables == nullptr) return Error{Errc::invalid_argument, "an agent with --serf has no tables"};
    if (!arguments.contains("table")) return Error{Errc::invalid_argument, "argument 'table' is missing"};
    if (auto may = check_topics(node); !may) return may.error();
    return node.tables->open(node.list, text_in(arguments, "table"));
}

// JSON cannot hold bytes that are not UTF-8.
void add_bytes(Json& object, const std::string& field, const std::string& bytes) {
    object[field] = bytes;
    if (render_text(bytes, bytes.size(), TextForm::utf8) != bytes)
        object[field + "_base64"] = to_base64(as_bytes(bytes));
}

Json json_of(const TableChange& change) {
    Json object{{"member", change.member}, {"key", nullptr}, {"value", nullptr}};
    add_bytes(object, "key", change.key);
    if (change.value) add_bytes(object, "value", *change.value);
    return object;
}

Result<Json> describe_tables(Controlled& node, const Json& /*arguments*/) {
    constexpr std::size_t entries_shown = 50;
    constexpr std::size_t bytes_shown = 200;
    Json tables = Json::array();
    for (const auto& [name, table] : node.tables != nullptr ? node.tables->all() : AgentTables::Tables()) {
        const TableSnapshot snapshot = table.snapshot();
        Json first = Json::array();
        for (const TableEntry& entry : snapshot.entries_with_prefix({}, entries_shown))
            first.push_back({{"member", entry.member},
                             {"key", render_text(entry.key, bytes_shown, TextForm::utf8)},
                             {"value", render_text(entry.value, bytes_shown, TextForm::utf8)}});
        tables.push_back({{"name", name},
                          {"entries", snapshot.size()},
                          {"bytes", snapshot.stored_bytes()},
                          {"omitted_members", snapshot.omitted_members().size()},
                          {"caught_up", table.is_caught_up()},
                          {"first_entries", std::move(first)}});
    }
    return Json{{"tables", std::move(tables)}};
}

std::vector<std::string> print_tables(const Json& answer) {
    Json brief = answer;
    for (Json& table : brief.at("tables")) {
        table.erase("first_entries");
        table.erase("caught_up");  // scripts rely on the columns
    }
    return answer_lines(brief);
}

Result<Json> write_entry(Controlled& node, const Json& arguments) {
    auto table = open_table(node, arguments);
    if (!table) return table.error();
    const std::string key = text_in(arguments, "key");
    if (!arguments.contains("value")) return when_done((*table)->erase(key), "erased");
    const std::string value = text_in(arguments, "value");
    const Result<void> set = (*table)->set(key, value);
    // Clients retry after `limit_exceeded`, which helps only if other entries can make room.
    if (!set && set.error().code == Errc::limit_exceeded && !node.tables->can_ever_hold(key, value))
        return Error{Errc::message_too_large, set.error().message()};
    return when_done(set, "set");
}

Result<void> prepare_read(Controlled& node, Table& table, const Json& arguments) {
    constexpr std::chrono::seconds timeout{10};
    if (!arguments.contains("sync")) return node.tables->await_catch_up(table, timeout);
    return arguments.value("sync", false) ? table.sync(timeout) : Result<void>();
}

Result<Json> read_entries(Controlled& node, const Json& arguments) {
    auto table = open_table(node, arguments);
    if (!table) return table.error();
    if (const auto synced = prepare_read(node, **table, arguments); !synced)
        return Error{synced.error().code, "the table is not in sync: " + synced.error().message()};
    const TableSnapshot snapshot = (*table)->snapshot();
    Json answer{{"entries", Json::array()}};
    for (TableEntry& entry : arguments.contains("key")
                                 ? snapshot.entries(text_in(arguments, "key"))
                                 : snapshot.entries_with_prefix(text_in(arguments, "prefix")))
        answer["entries"].push_back(json_of({entry.member, entry.key, std::move(entry.value)}));
    if (const auto omitted = snapshot.omitted_members(); !omitted.empty())
        answer["warning"] = "the entries of " +
                            render_text(omitted.front(), name_bytes_shown, TextForm::quoted) +
                            (omitted.size() > 1 ? " and others" : "") + " do not fit --table-total-bytes";
    return answer;
}

std::vector<std::string> note_cut_values(const Json& answer) {
    for (const std::string& line : answer_lines(answer)) {
        if (line.ends_with(" bytes") || line.ends_with(" bytes\"")) return {"--json prints whole values"};
    }
    return {};
}

// It compares snapshots when its client is ready for more, so a slow client loses nothing.
class TableFollower {
public:
    TableFollower(AgentTables::Lease table, std::string key, EventFeed& feed)
        : table_(std::move(table)), key_(std::move(key)) {
        watch_ = table_->watch_prefix(key_, [this, &feed](const TableChange&) {
            if (!has_news_.exchange(true)) feed.wake_followers();
        });
    }

    std::string next() {
        constexpr std::size_t usual_bytes = std::size_t{16} * 1024;
        if (unsent_.empty() && has_news_.exchange(false)) {
            const TableSnapshot earlier = std::exchange(seen_, table_->snapshot());
            for (TableChange& change : seen_.changes_since(earlier)) {
                if (key_.empty() || change.key == key_) unsent_.push_back(std::move(change));
            }
        }
        std::string text;
        for (; !unsent_.empty() && text.size() < usual_bytes; unsent_.pop_front())
            text += "data: " + json_text(json_of(unsent_.front())) + "\n\n";
        return text;
    }

private:
    const AgentTables::Lease table_;
    const std::string key_;
    TableSnapshot seen_;
    std::deque<TableChange> unsent_;
    std::atomic<bool> has_news_{true};
    TableWatch watch_;  // last, because its handler uses the others
};

Result<NextMessages> follow_table(Controlled& node, const Json& arguments) {
    const auto table = open_table(node, arguments);
    if (!table) return table.error();
    const auto follower = std::make_shared<TableFollower>(*table, text_in(arguments, "key"), *node.events);
    return NextMessages([follower] { return follower->next(); });
}

constexpr Argument table_name{"table", Arg::required, "Name of the table, which is opened if need be"};
constexpr Argument entry_key{"key", Arg::required, "Key, 1 to 1024 bytes"};
constexpr Argument sync_first{
    "sync", Arg::flag,
    "First fetch all that the other members have (default: only until the table has caught up)"};

}  // namespace

// Reading may open a table, so it needs the same permission as writing.
std::vector<Command> table_commands() {
    return {
        {.name = "table", .help = "List the open tables", .run = describe_tables, .print = print_tables},
        {.name = "table set",
         .help = "Set an entry of this member",
         .arguments = {table_name, entry_key, {"value", Arg::required, "The value"}},
         .changes = true,
         .run = write_entry},
        {.name = "table erase",
         .help = "Erase an entry of this member",
         .arguments = {table_name, entry_key},
         .changes = true,
         .run = write_entry},
        {.name = "table get",
         .help = "Print each member's entry for a key",
         .arguments = {table_name, entry_key, sync_first},
         .is_private = true,
         .run = read_entries,
         .notes = note_cut_values},
        {.name = "table list",
         .help = "Print the entries of all members",
         .arguments = {table_name, {"prefix", Arg::optional, "Only keys that begin with this"}, sync_first},
         .is_private = true,
         .run = read_entries,
         .notes = note_cut_values},
        {.name = "table watch",
         .help = "Print the entries, then each change, as JSON lines. The value of an entry that has gone is "
                 "null",
         .arguments = {table_name, {"key", Arg::optional, "Only this key"}},
         .is_private = true,
         .follow = follow_table},
    };
}

}  // namespace memberlist::agent
