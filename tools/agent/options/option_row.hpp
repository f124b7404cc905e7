// OptionRow: one option of memberlist-agent, with its names, its value and its help. The plain
// fields of the library's configurations need no OptionRow: their options are made from the rows in
// api/settings.hpp and serf/settings.hpp.
#pragma once

#include <functional>
#include <string>
#include <tuple>
#include <vector>

#include "agent/options/options.hpp"
#include "base/setting.hpp"

namespace memberlist::agent {

struct OptionValue {
    /// The value's placeholder in the help, such as "FILE". If it is empty, the option is a switch,
    /// and `read` gets "true".
    std::string name;
    std::function<Result<void>(Options& to, const std::string& text)> read;
    std::string usual = {};  ///< The default, for the help.
    std::string range = {};  ///< The allowed range, for the help.
    bool is_list = false;    ///< The option may be repeated.
};

// How an option relates to others, and where it may be set. For `needs` and `excludes`, --consul
// counts as --serf.
struct OptionRules {
    /// Whether new users need the option, so that --help shows it. Keep the first sentence of its
    /// help to 60 characters.
    bool is_common = false;
    std::string needs = {};
    std::vector<std::string> excludes = {};
    /// The configuration field that the option sets, if that differs from the option's last name.
    std::string field = {};
    std::string environment_variable = {};
    /// Whether the option is allowed only on the command line, and not in a file.
    bool is_only_typed = false;
};

struct OptionRow {
    std::string group;
    /// All names, separated by commas, such as "--join,--seeds". Messages use the first.
    std::string names;
    OptionValue value;
    std::string help;  ///< docs/configuration.md shows the first sentence.
    OptionRules rules = {};

    std::string name() const { return names.substr(0, names.find(',')); }
    std::vector<std::string> all_names() const;
    bool is_switch() const { return value.name.empty(); }
};

using OptionRows = std::vector<OptionRow>;

// Each of these functions returns the definitions of one group of options.
OptionRows source_options();
OptionRows address_options();
OptionRows encryption_options();
OptionRows node_options();
OptionRows transport_options();
OptionRows output_options();
OptionRows http_options();
OptionRows serf_options();
OptionRows consul_options();
OptionRows test_options();
OptionRows setting_options();

// Reads the files for TLS, and gives `options` the transport and the defaults that come with it.
Result<void> complete_transport(Options& options);

// Returns the part of `options` that has this type.
template <class Owner>
Owner& part_of(Options& options) {
    serf::Config& serf_config = options.serf;
    return std::get<Owner&>(std::tie(options, options.config, options.config.limits, options.http,
                                     options.serf, serf_config, options.serf.consul,
                                     options.serf.consul.client, options.transport_limits,
                                     options.route_options.tls, options.table_limits));
}

// Defines an option's value: `parse` turns the text into a Result, and `store(options, value)`
// keeps the parsed value.
template <class Parse, class Store>
OptionValue takes(const char* name, Parse parse, Store store) {
    return {name, [parse, store](Options& to, const std::string& text) -> Result<void> {
                auto value = parse(text);
                if (!value) return value.error();
                store(to, std::move(*value));
                return {};
            }};
}

// Like the overload above, but stores the value in `field`. The help shows the field's default.
template <class Parse, class Field, class Owner>
OptionValue takes(const char* name, Parse parse, Field Owner::*field) {
    OptionValue value = takes(
        name, parse, [field](Options& to, Field parsed) { part_of<Owner>(to).*field = std::move(parsed); });
    Options usual;
    if constexpr (requires(Field shown) { flag_text(shown); })
        value.usual = flag_text(part_of<Owner>(usual).*field);
    return value;
}

// For an option that may be repeated: `store` receives each value.
template <class Parse, class Store>
OptionValue takes_each(const char* name, Parse parse, Store store) {
    return {.name = name, .read = takes(name, parse, store).read, .is_list = true};
}

// Defines an option that names a file. Reads the file while parsing, so that an unusable file
// counts as bad input. Stores the content in `field`, and the file's path in `path`.
template <class Read, class Field, class Owner>
OptionValue takes_file(Read read, Field field, std::string Owner::*path) {
    return {"FILE", [path, take = takes("FILE", read, field).read](Options& to, const std::string& text) {
                part_of<Owner>(to).*path = text;
                return take(to, text);
            }};
}

// Defines an option that takes a number in `range`. The field's type must be able to hold every
// number of the range.
template <class Field, class Owner>
OptionValue takes_number(Field Owner::*field, SettingRange range) {
    const auto parse = [range](const std::string& text) -> Result<Field> {
        const auto number = parse_number_in(range, text);
        if (!number) return number.error();
        return static_cast<Field>(*number);
    };
    OptionValue value = takes("NUMBER", parse, field);
    value.range = range.to_string(setting_number);
    return value;
}

}  // namespace memberlist::agent
