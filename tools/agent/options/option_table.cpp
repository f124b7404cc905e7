#include "agent/options/option_table.hpp"

#include <algorithm>
#include <iterator>

namespace memberlist::agent {

namespace {

Error refused(std::string text) { return {Errc::invalid_argument, std::move(text)}; }

AddressRules address_rules_of(const GivenOptions& given) {
    AddressRules rules{.port = gossip_port(given.is_on("--consul")),
                       .requires_names = given.is_on("--require-node-names")};
    if (const ConfigEntry* const transport = given.find("--transport")) {
        // Ignore an invalid value here; read_row() reports it later.
        const auto framing = tools::parse_transport(transport->values.back());
        if (framing && *framing) rules.port = tools::default_port(*framing);
    }
    return rules;
}

Result<void> read_row(const OptionRow& row, const ConfigEntry& entry, Options& to) {
    if (!row.value.is_list && entry.values.size() > 1)
        return refused(entry.origin + ": takes one value, but has " + std::to_string(entry.values.size()));
    if (row.is_switch() && entry.values.front() == "false") return {};
    for (const std::string& text : entry.values) {
        if (auto read = row.value.read(to, text); !read)
            return refused(entry.origin + ": " + read.error().message());
    }
    const std::string field = row.rules.field.empty() ? row.all_names().back().substr(2) : row.rules.field;
    to.given[flag_of(field)] =
        row.value.name == "FILE" ? to.sources.origin_of(entry.option, entry.values.back()) : entry.origin;
    return {};
}

bool excludes(const OptionRow& row, const OptionRow& other) {
    const auto lists = [&](const std::string& name) {
        return std::ranges::count(row.rules.excludes, name) > 0;
    };
    return lists(other.name()) || (other.name() == "--consul" && lists("--serf"));
}

}  // namespace

std::vector<std::string> OptionRow::all_names() const {
    std::vector<std::string> all;
    for (std::size_t begin = 0; begin < names.size(); begin += all.back().size() + 1)
        all.push_back(names.substr(begin, names.find(',', begin) - begin));
    return all;
}

OptionTable::OptionTable() {
    for (const auto subject :
         {source_options, address_options, transport_options, encryption_options, node_options,
          output_options, http_options, serf_options, setting_options, consul_options, test_options})
        std::ranges::move(subject(), std::back_inserter(rows_));
}

const OptionRow* OptionTable::find(const std::string& name) const {
    const auto found = std::ranges::find_if(
        rows_, [&](const OptionRow& row) { return std::ranges::count(row.all_names(), name) > 0; });
    return found == rows_.end() ? nullptr : &*found;
}

Result<Options> OptionTable::read(const GivenOptions& given, ConfigSources sources) const {
    Options options;
    options.sources = std::move(sources);
    for (const auto& [option, entry] : given.entries()) options.sources.origins[option] = entry.origin;
    options.addresses = address_rules_of(given);
    for (const OptionRow& row : rows_) {
        const ConfigEntry* const entry = given.find(row.name());
        if (entry == nullptr) continue;
        if (auto read = read_row(row, *entry, options); !read) return read.error();
    }
    if (auto checked = check_rules(given, options.serf.is_on); !checked) return checked.error();
    if (auto completed = complete_options(options); !completed) return completed.error();
    return options;
}

// Checks `needs` and `excludes` of the given options. A switch that is set to false still counts as
// given here.
Result<void> OptionTable::check_rules(const GivenOptions& given, bool runs_serf) const {
    std::vector<std::pair<const OptionRow*, const ConfigEntry*>> used;
    for (const OptionRow& row : rows_) {
        if (const ConfigEntry* const entry = given.find(row.name())) used.emplace_back(&row, entry);
    }
    const ConfigEntry* for_serf = nullptr;
    for (const auto& [row, entry] : used) {
        const std::string& needed = row->rules.needs;
        if (needed == "--serf") {
            if (!row->is_switch() || given.is_on(entry->option)) for_serf = entry;
        } else if (!needed.empty() && given.find(needed) == nullptr) {
            return refused(entry->origin + " requires " + needed);
        }
        for (const auto& [other_row, other] : used) {
            if (excludes(*row, *other_row) || excludes(*other_row, *row))
                return refused(entry->origin + " cannot be used together with " + other->origin);
        }
    }
    if (runs_serf || for_serf == nullptr) return {};
    return refused(for_serf->origin +
                   " requires --serf; 'memberlist-agent agent' has all of Serf's defaults");
}

}  // namespace memberlist::agent
