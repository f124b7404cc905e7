// Generates a command-line option for each row in the library's tables of settings.
#include <utility>

#include "agent/options/option_row.hpp"
#include "api/settings.hpp"
#include "base/plain_text.hpp"
#include "serf/settings.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

using ValueText = std::string (*)(std::uint64_t);

std::string ticks_text(std::uint64_t ticks) { return flag_text(Duration(ticks)); }

template <class Owner>
ValueText value_text(const Setting<Owner>& row) {
    if (row.template holds<bool>()) return [](std::uint64_t yes) { return flag_text(yes != 0); };
    return row.template holds<Duration>() ? ticks_text : setting_number;
}

template <class Owner>
Result<std::uint64_t> parse_setting(const Setting<Owner>& row, const std::string& text) {
    if (row.template holds<bool>()) {
        const auto yes = parse_bool(text);
        if (!yes) return yes.error();
        return std::uint64_t{*yes};
    }
    if (!row.template holds<Duration>()) {
        auto number = parse_number_in(row.range, text);
        if (number && !std::in_range<std::size_t>(*number))
            return must_be("at most " + flag_text(SIZE_MAX) + " on this system", text);
        return number;
    }
    if (const auto time = parse_duration_or_zero(text)) {
        const auto ticks = static_cast<std::uint64_t>(time->count());
        if (row.range.contains(ticks)) return ticks;
    }
    return must_be("a duration from " + row.range.to_string(ticks_text) + ", such as 500ms or 1m30s", text);
}

template <class Owner>
OptionRow option_of(const Setting<Owner>& row, const std::string& flag) {
    OptionRow option{std::string(row.group), flag,
                     takes(
                         "", [&row](const std::string& text) { return parse_setting(row, text); },
                         [&row](Options& to, std::uint64_t value) { row.set(part_of<Owner>(to), value); }),
                     std::string(row.help)};
    if (!row.flag.name.empty()) option.names = flag_of(row.flag.name) + ',' + flag;
    if (!row.flag.excludes.empty()) option.rules.excludes.emplace_back(row.flag.excludes);
    if (row.flag.is_switch) return option;
    const bool is_bool = row.template holds<bool>();
    Options usual;
    option.value.name = is_bool ? "BOOL" : row.template holds<Duration>() ? "DURATION" : "NUMBER";
    option.value.usual = value_text(row)(row.get(part_of<Owner>(usual)));
    option.value.range = is_bool ? "" : row.range.to_string(value_text(row));
    return option;
}

// Returns the defaults of the profiles that differ from lan, for the help, such as ", wan 5s".
std::string other_defaults(const Setting<Config>& row) {
    std::string text;
    for (const char* const profile : {"wan", "local", "fast"}) {
        const std::uint64_t value = row.get(parse_profile(profile).value());
        if (value != row.get(Config::lan()))
            text += std::string(", ") + profile + ' ' + value_text(row)(value);
    }
    return text;
}

Result<void> use_profile(Options& to, const std::string& text) {
    const auto profile = parse_profile(text);
    if (!profile) return profile.error();
    for (const Setting<Config>& row : settings::of_node) {
        if (!to.is_given(row.name)) row.set(to.config, row.get(*profile));
    }
    return {};
}

Result<void> use_limit(Options& to, const std::string& text) {
    const std::size_t equals = text.find('=');
    if (equals == text.npos) return must_be("NAME=NUMBER", text);
    const std::string name = text.substr(0, equals);
    std::string names;
    for (const Setting<NodeLimits>& row : settings::of_limits) {
        names.append(names.empty() ? "" : ", ").append(row.name);
        if (row.name != in_lower_case(name)) continue;
        const auto value = parse_setting(row, text.substr(equals + 1));
        if (!value) return Error{Errc::invalid_argument, "limits." + name + ' ' + value.error().message()};
        row.set(to.config.limits, *value);
        return {};
    }
    return must_be("one of " + names, name);
}

Result<void> use_table(Options& to, const std::string& name) {
    to.tables.push_back(name);
    return {};
}

}  // namespace

OptionRows setting_options() {
    OptionRows rows{{"Timing",
                     "--profile",
                     {"PROFILE", use_profile, "lan"},
                     "Defaults for the timing: lan, wan, local or fast. With fast, a pause of 1.5 s can "
                     "count as a failure",
                     {.is_common = true}}};
    for (const Setting<Config>& row : settings::of_node) {
        rows.push_back(option_of(row, flag_of(row.name)));
        rows.back().value.usual += other_defaults(row);
    }
    rows.push_back({"Limits",
                    "--limit",
                    {.name = "NAME=NUMBER", .read = use_limit, .is_list = true},
                    "Set a --limits- option by the name of its field, such as accepted_streams=100"});
    for (const Setting<NodeLimits>& row : settings::of_limits)
        rows.push_back(option_of(row, flag_of("limits-" + std::string(row.name))));
    rows.push_back({"Tables",
                    "--table",
                    {.name = "NAME", .read = use_table, .is_list = true},
                    "Open this table at the start. The commands that name a table open it, too",
                    {.excludes = {"--serf"}}});
    for (const Setting<TableLimits>& row : settings::of_table)
        rows.push_back(option_of(row, flag_of("table-" + std::string(row.name))));
    for (const Setting<serf::Config>& row : settings::of_serf) {
        rows.push_back(option_of(row, flag_of(row.name)));
        // The option for Serf's protocol version gets only the setting's alternative name, because
        // --protocol already sets memberlist's protocol version.
        if (row.name == "protocol") rows.back().names = flag_of(row.flag.name);
        rows.back().rules.needs = "--serf";
    }
    return rows;
}

}  // namespace memberlist::agent
