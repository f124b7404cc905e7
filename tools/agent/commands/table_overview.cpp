#include "agent/commands/table_overview.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>

#include "agent/commands/command_table.hpp"
#include "agent/events/exact_bytes.hpp"
#include "agent/node/agent_tables.hpp"
#include "base/seams/table_entries.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t overview_entries = 50;
constexpr std::size_t overview_text_bytes = 200;
// The longest key, so that any key can be found.
constexpr std::size_t search_bytes_max = 1024;

// What a filter finds: the entries with exactly that key, and those that contain each of its words,
// in upper or lower case. The status page filters members by their words in the same way.
class EntrySearch {
public:
    explicit EntrySearch(std::string filter) : filter_(std::move(filter)) {
        re2::RE2::Options options;
        options.set_literal(true);
        options.set_case_sensitive(false);
        options.set_log_errors(false);
        std::istringstream input(filter_);
        // A word that is not UTF-8 gives an expression that matches nothing.
        for (std::string word; input >> word;) words_.try_emplace(word, word, options);
    }

    // Returns the number of matches, and the first of them in `first`. The entries with that key
    // come first, because its words may occur in all others.
    std::size_t find_in(const TableSnapshot& snapshot, std::vector<TableEntry>& first) const {
        first = snapshot.entries(filter_);
        std::size_t matches = first.size();
        std::string text;
        visit_entries(snapshot, {}, [&](const EntryView& entry) {
            if (entry.key == filter_ || !has_words(entry, text)) return true;
            if (++matches <= overview_entries)
                first.push_back(
                    {std::string(entry.member), std::string(entry.key), std::string(entry.value)});
            return true;
        });
        return matches;
    }

private:
    // Looks only at the bytes that the overview shows, so that a reader can see why the entry
    // matches. `text` is room for them.
    bool has_words(const EntryView& entry, std::string& text) const {
        text.clear();
        for (const std::string_view field : {entry.member, entry.key, entry.value})
            text.append(field, 0, overview_text_bytes).push_back(' ');
        return std::ranges::all_of(
            words_, [&](const auto& word) { return re2::RE2::PartialMatch(text, word.second); });
    }

    std::string filter_;
    std::map<std::string, re2::RE2> words_;
};

// Adds the first 200 bytes of a key or value. A cut text gets no base64 field, because clients
// would take that for the whole text; `table get` returns all of it.
void add_beginning(const std::string& field, const std::string& bytes, Json& object) {
    object[field] = render_text(bytes, overview_text_bytes, TextForm::utf8);
    if (bytes.size() <= overview_text_bytes) add_base64_if_binary(field, bytes, object);
}

Json overview_of(const std::string& name, const Table& table, const std::optional<EntrySearch>& search) {
    // Read this before taking the snapshot, so that "caught up" is also true of the snapshot.
    const bool is_caught_up = table.is_caught_up();
    const TableSnapshot snapshot = table.snapshot();
    Json overview{{"name", name},
                  {"entries", snapshot.size()},
                  {"bytes", snapshot.stored_bytes()},
                  {"omitted_members", snapshot.omitted_members().size()},
                  {"caught_up", is_caught_up},
                  {"first_entries", Json::array()}};
    std::vector<TableEntry> entries;
    if (search) {
        overview["matches"] = search->find_in(snapshot, entries);
    } else {
        entries = snapshot.entries_with_prefix({}, overview_entries);
    }
    entries.resize(std::min(entries.size(), overview_entries));
    for (const TableEntry& entry : entries) {
        Json& fields = overview["first_entries"].emplace_back(Json{{"member", entry.member}});
        add_base64_if_binary("member", entry.member, fields);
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
    std::optional<EntrySearch> search;
    if (!filter.empty()) {
        auto admitted = node.tables->admit_search();
        if (!admitted) return admitted.error();
        permit = std::move(*admitted);
        search.emplace(filter);
    }
    for (const auto& [name, table] : node.tables->all())
        answer["tables"].push_back(overview_of(name, table, search));
    return answer;
}

}  // namespace memberlist::agent
