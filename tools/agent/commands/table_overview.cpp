#include "agent/commands/table_overview.hpp"

#include <algorithm>
#include <sstream>

#include "agent/commands/command_table.hpp"
#include "agent/events/exact_bytes.hpp"
#include "agent/node/agent_tables.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t overview_entries = 50;
constexpr std::size_t overview_text_bytes = 200;
// Limits a search's filter, because each of its words costs a pass over all entries.
constexpr std::size_t search_bytes_max = 256;

// Returns the text of an entry that a search looks at: only the bytes that the overview shows, so
// that a reader can see why the entry matches.
std::string searched_text(const TableEntry& entry) {
    std::string text;
    for (const std::string* field : {&entry.member, &entry.key, &entry.value})
        text.append(*field, 0, overview_text_bytes).push_back(' ');
    return tools::in_lower_case(text);
}

// Returns the entries that contain every word of `filter`. The status page filters members by the
// same rule.
std::vector<TableEntry> entries_matching(const TableSnapshot& snapshot, const std::string& filter) {
    std::vector<std::string> words;
    std::istringstream input(tools::in_lower_case(filter));
    for (std::string word; input >> word;) words.push_back(word);
    std::vector<TableEntry> entries = snapshot.entries();
    std::erase_if(entries, [&](const TableEntry& entry) {
        const std::string text = searched_text(entry);
        return std::any_of(words.begin(), words.end(),
                           [&](const std::string& word) { return text.find(word) == std::string::npos; });
    });
    return entries;
}

// Adds the first 200 bytes of a key or value. A cut text gets no base64 field, because clients
// would take that for the whole text; `table get` returns all of it.
void add_beginning(const std::string& field, const std::string& bytes, Json& object) {
    object[field] = render_text(bytes, overview_text_bytes, TextForm::utf8);
    if (bytes.size() <= overview_text_bytes) add_base64_if_binary(field, bytes, object);
}

Json overview_of(const std::string& name, const Table& table, const std::string& filter) {
    // Read this before taking the snapshot, so that "caught up" is also true of the snapshot.
    const bool is_caught_up = table.is_caught_up();
    const TableSnapshot snapshot = table.snapshot();
    Json overview{{"name", name},
                  {"entries", snapshot.size()},
                  {"bytes", snapshot.stored_bytes()},
                  {"omitted_members", snapshot.omitted_members().size()},
                  {"caught_up", is_caught_up},
                  {"first_entries", Json::array()}};
    std::vector<TableEntry> entries = filter.empty() ? snapshot.entries_with_prefix({}, overview_entries)
                                                     : entries_matching(snapshot, filter);
    if (!filter.empty()) overview["matches"] = entries.size();
    entries.resize(std::min(entries.size(), overview_entries));
    for (const TableEntry& entry : entries) {
        Json& fields = overview["first_entries"].emplace_back(Json{{"member", entry.member}});
        add_beginning("key", entry.key, fields);
        add_beginning("value", entry.value, fields);
    }
    return overview;
}

}  // namespace

Result<Json> describe_tables(CommandContext& node, const Json& arguments) {
    Json answer{{"tables", Json::array()}};
    if (node.tables == nullptr) return answer;
    const std::string filter = text_in(arguments, "filter");
    if (filter.size() > search_bytes_max)
        return Error{Errc::invalid_argument,
                     "argument 'filter' may have at most " + std::to_string(search_bytes_max) + " bytes"};
    AgentTables::Permit permit;
    if (!filter.empty()) {
        auto admitted = node.tables->admit_search();
        if (!admitted) return admitted.error();
        permit = std::move(*admitted);
    }
    for (const auto& [name, table] : node.tables->all())
        answer["tables"].push_back(overview_of(name, table, filter));
    return answer;
}

}  // namespace memberlist::agent
