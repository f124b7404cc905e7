// The commands that write, read and follow tables.
#include "agent/commands/command_table.hpp"
#include "agent/commands/table_follower.hpp"
#include "agent/commands/table_overview.hpp"
#include "agent/node/agent_tables.hpp"
#include "base/seams/table_entries.hpp"
#include "memberlist/encoding.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

Error serf_has_no_tables() { return {Errc::invalid_argument, "an agent with --serf has no tables"}; }

Result<AgentTables::Lease> open_table(CommandContext& node, const Json& arguments) {
    if (node.tables == nullptr) return serf_has_no_tables();
    if (!arguments.contains("table")) return Error{Errc::invalid_argument, "argument 'table' is missing"};
    if (auto may = check_topics(node); !may) return may.error();
    return node.tables->open(node.list, text_in(arguments, "table"));
}

Result<Json> search_tables(CommandContext& node, const Json& arguments) {
    if (node.tables == nullptr) return serf_has_no_tables();
    return describe_tables(node, arguments);
}

std::vector<std::string> print_tables(const Json& answer) {
    Json brief = answer;
    for (Json& table : brief.at("tables")) {
        table.erase("first_entries");
        // Leave `caught_up` out of the text output, because scripts rely on the existing columns.
        table.erase("caught_up");
    }
    return answer_lines(brief);
}

Result<std::string> entry_value_in(const Json& arguments) {
    if (!arguments.contains("value_base64")) {
        if (!arguments.contains("value")) return Error{Errc::invalid_argument, "argument 'value' is missing"};
        return text_in(arguments, "value");
    }
    if (arguments.contains("value"))
        return Error{Errc::invalid_argument, "argument 'value_base64' cannot be used together with 'value'"};
    const auto bytes = parse_base64(text_in(arguments, "value_base64"));
    if (!bytes)
        return Error{Errc::invalid_argument,
                     "argument 'value_base64' must be standard base64, with padding and without white space"};
    return std::string(as_text(*bytes));
}

// Reads the argument `ttl`. An empty text is refused, so that a script's unset variable does not
// create an entry that never expires.
Result<std::optional<Duration>> entry_ttl_in(const Json& arguments) {
    // One year, the most that Table::set_with_ttl() allows.
    constexpr std::chrono::hours ttl_max{8'760};
    if (!arguments.contains("ttl")) return std::optional<Duration>();
    const std::string text = text_in(arguments, "ttl");
    const auto ttl = tools::parse_duration(text);
    if (ttl && *ttl <= ttl_max) return std::optional(*ttl);
    return Error{
        Errc::invalid_argument,
        "argument 'ttl' must be a duration from 1ms to 8760h, such as 15s or 1m30s" + tools::but_not(text)};
}

Result<Json> set_entry(CommandContext& node, const Json& arguments) {
    // Parse the value and the TTL first, so that a mistake in them does not open a table.
    const auto value = entry_value_in(arguments);
    if (!value) return value.error();
    const auto parsed_ttl = entry_ttl_in(arguments);
    if (!parsed_ttl) return parsed_ttl.error();

    const auto table = open_table(node, arguments);
    if (!table) return table.error();
    const std::string key = text_in(arguments, "key");
    const std::optional<Duration> ttl = *parsed_ttl;
    const Result<void> set = ttl ? (*table)->set_with_ttl(key, *value, *ttl) : (*table)->set(key, *value);
    // Clients retry after `limit_exceeded`. Report another error for an entry that would not even
    // fit an empty table, because no retry can succeed.
    if (!set && set.error().code == Errc::limit_exceeded && !node.tables->can_ever_hold(key, *value))
        return Error{Errc::message_too_large, set.error().message()};
    return when_done(set, "set");
}

Result<Json> erase_entry(CommandContext& node, const Json& arguments) {
    const auto table = open_table(node, arguments);
    if (!table) return table.error();
    return when_done((*table)->erase(text_in(arguments, "key")), "erased");
}

Result<void> prepare_read(CommandContext& node, Table& table, const Json& arguments) {
    constexpr std::chrono::seconds timeout{10};
    if (!arguments.contains("sync")) return node.tables->await_catch_up(table, timeout);
    return arguments.value("sync", false) ? table.sync(timeout) : Result<void>();
}

Result<std::string> read_entries(CommandContext& node, const Json& arguments) {
    auto table = open_table(node, arguments);
    if (!table) return table.error();
    if (const auto synced = prepare_read(node, **table, arguments); !synced)
        return Error{synced.error().code, "the table is not in sync: " + synced.error().message()};
    const TableSnapshot snapshot = (*table)->snapshot();
    tools::JsonWriter answer;
    answer.open('{').key("entries").open('[');
    if (arguments.contains("key")) {
        for (const TableEntry& entry : snapshot.entries(text_in(arguments, "key")))
            write_entry(entry.member, entry.key, entry.value, answer);
    } else {
        visit_entries(snapshot, text_in(arguments, "prefix"), [&](const EntryView& entry) {
            write_entry(entry.member, entry.key, entry.value, answer);
            return true;
        });
    }
    answer.close(']');
    if (const auto omitted = snapshot.omitted_members(); !omitted.empty())
        answer.key("warning").text(
            "the entries of " + render_text(omitted.front(), name_bytes_shown, TextForm::quoted) +
            (omitted.size() > 1 ? " and others" : "") + " do not fit --table-total-bytes");
    return answer.close('}').take();
}

std::vector<std::string> note_cut_values(const Json& answer) {
    for (const std::string& line : answer_lines(answer)) {
        if (line.ends_with(" bytes") || line.ends_with(" bytes\"")) return {"--json prints whole values"};
    }
    return {};
}

Result<NextMessages> follow_table(CommandContext& node, const Json& arguments) {
    // Check the type here: the arguments of a streaming command do not go through run()'s checks.
    const Json mark = arguments.value("mark", Json(false));
    if (!mark.is_boolean()) return Error{Errc::invalid_argument, "argument 'mark' must be true or false"};
    const auto table = open_table(node, arguments);
    if (!table) return table.error();
    const TableFollower::Options options{.key = text_in(arguments, "key"), .wants_mark = mark.get<bool>()};
    const auto follower = std::make_shared<TableFollower>(*table, options, *node.events);
    return NextMessages([follower] { return follower->next(); });
}

constexpr Argument table_name{"table", Arg::required, "Name of the table, which is opened if need be"};
constexpr Argument entry_key{"key", Arg::required, "Key, 1 to 1024 bytes"};
constexpr Argument sync_first{
    "sync", Arg::flag,
    "First fetch all that the other members have (default: only until the table has caught up)"};
constexpr Argument entry_value{"value", Arg::optional,
                               "The value, which is required unless it is given in base64"};
constexpr Argument entry_value_base64{
    "value_base64", Arg::option, "The value in base64, for bytes that are not text", Needs::agent, "BASE64"};
constexpr Argument entry_ttl{
    "ttl", Arg::option,
    "Erase the entry unless it is set again within this time, such as 15s; 1ms to 8760h (default: keep it)",
    Needs::agent, "DURATION"};
constexpr Argument entry_filter{"filter", Arg::required,
                                "Count the entries with exactly this key, and those that have each of these "
                                "words in the first 200 bytes of "
                                "their member, key or value. The JSON answer lists the first 50"};
constexpr Argument mark_existing{"mark", Arg::flag,
                                 "Once the table has caught up, mark the end of the existing entries with an "
                                 "object that has the field caught_up"};

}  // namespace

std::vector<Command> table_commands() {
    return {
        {.name = "table",
         .help = "List the open tables",
         .open_to = Readers::this_host,
         .run = describe_tables,
         .print = print_tables},
        {.name = "table set",
         .help = "Set an entry of this member",
         .arguments = {table_name, entry_key, entry_value, entry_value_base64, entry_ttl},
         .changes = true,
         .run = set_entry},
        {.name = "table erase",
         .help = "Erase an entry of this member",
         .arguments = {table_name, entry_key},
         .changes = true,
         .run = erase_entry},
        {.name = "table get",
         .help = "Print each member's entry for a key",
         .arguments = {table_name, entry_key, sync_first},
         .write = read_entries,
         .notes = note_cut_values},
        {.name = "table list",
         .help = "Print the entries of all members",
         .arguments = {table_name, {"prefix", Arg::optional, "Only keys that begin with this"}, sync_first},
         .write = read_entries,
         .notes = note_cut_values},
        {.name = "table search",
         .help = "Search the entries of the open tables",
         .arguments = {entry_filter},
         .open_to = Readers::this_host,
         .run = search_tables,
         .print = print_tables},
        {.name = "table watch",
         .help = "Print the entries, then each change, as JSON lines. The value of an entry that has gone is "
                 "null",
         .arguments = {table_name, {"key", Arg::optional, "Only this key"}, mark_existing},
         .follow = follow_table},
    };
}

}  // namespace memberlist::agent
