// OptionRow: one option of memberlist-agent, with its names, its value and its help. The plain
// fields of the library's configurations need none: their options are made from the rows in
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
    std::string name;  ///< Such as "FILE". Empty: the option is a switch, and `read` gets "true".
    std::function<Result<void>(Options& to, const std::string& text)> read;
    std::string usual = {};  ///< The default, for the help.
    std::string range = {};  ///< For the help.
    bool is_list = false;    ///< The option may be repeated.
};

// For `needs` and `excludes`, --consul counts as --serf.
struct OptionRules {
    bool is_common = false;  ///< A new user needs it. Keep its first sentence to 60 characters.
    std::string needs = {};
    std::vector<std::string> excludes = {};
    std::string field = {};  ///< The field that it sets, if that is not its last name.
    std::string environment_variable = {};
    bool is_only_typed = false;  ///< No file may set it.
};

struct OptionRow {
    std::string group;
    std::string names;  ///< "--join,--seeds". Messages use the first.
    OptionValue value;
    std::string help;  ///< docs/configuration.md shows the first sentence.
    OptionRules rules = {};

    std::string name() const { return names.substr(0, names.find(',')); }
    std::vector<std::string> all_names() const;
    bool is_switch() const { return value.name.empty(); }
};

using OptionRows = std::vector<OptionRow>;

// The rows of each subject.
OptionRows source_options();
OptionRows address_options();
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

// `parse` turns the text into a Result, and `store(options, value)` keeps it.
template <class Parse, class Store>
OptionValue takes(const char* name, Parse parse, Store store) {
    return {name, [parse, store](Options& to, const std::string& text) -> Result<void> {
                auto value = parse(text);
                if (!value) return value.error();
                store(to, std::move(*value));
                return {};
            }};
}

// The same for a value that goes into a field. The help shows the field's default.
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

// Reads the file while parsing, so that an unusable file counts as bad input. Keeps its path, too.
template <class Read, class Field, class Owner>
OptionValue takes_file(Read read, Field field, std::string Owner::*path) {
    return {"FILE", [path, take = takes("FILE", read, field).read](Options& to, const std::string& text) {
                part_of<Owner>(to).*path = text;
                return take(to, text);
            }};
}

// A number in `range`, for a field that can hold all of them.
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
