#include "agent/options/option_parser.hpp"

#include <algorithm>
#include <span>
#include <sstream>

#include "agent/options/option_sources.hpp"
#include "agent/system/error_output.hpp"
#include "cli/arguments.hpp"
#include "cli/parser.hpp"
#include "io/standard_streams.hpp"

namespace memberlist::agent {

namespace {

std::string description_of(const OptionRow& row) {
    std::string text = row.help;
    if (!row.value.range.empty()) text.insert(std::min(text.find(". "), text.size()), ": " + row.value.range);
    if (!row.rules.needs.empty()) text += ". Needs " + row.rules.needs;
    for (const std::string& other : row.rules.excludes) text += ". Not with " + other;
    if (row.value.is_list) text += ". May be repeated";
    return row.value.usual.empty() ? text : text + ". Default: " + row.value.usual;
}

// Refuses a value that is itself an option, as in "--name --bind X". CLI11 would accept "--bind" as
// the value, and then complain about the words after it.
void refuse_option_as_value(const CLI::App& app, const std::string& name, const std::string& value) {
    const std::string option = value.substr(0, value.find('='));
    if (option.starts_with("--") && app.get_option_no_throw(option) != nullptr)
        throw CLI::ValidationError(name, "needs a value, but is followed by " + option);
}

void add_row(CLI::App& app, const OptionRow& row) {
    const CLI::callback_t check = [&app, name = row.name()](const CLI::results_t& values) {
        for (const std::string& value : values) refuse_option_as_value(app, name, value);
        return true;
    };
    CLI::Option* const option =
        row.is_switch()
            ? app.add_flag_callback(row.names, [] {})
            : app.add_option(row.names, check)->type_name(row.value.name)->default_str(row.value.usual);
    if (row.value.is_list) option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    option->description(description_of(row))->group(row.rules.is_common ? common_group : row.group);
}

// Returns the name of the option that the user has typed. CLI11 does not remember which of an
// option's names that was.
std::string as_typed(const OptionRow& row, std::span<const char* const> arguments) {
    for (const std::string& name : row.all_names()) {
        const auto is_it = [&](std::string_view word) { return word.substr(0, word.find('=')) == name; };
        if (std::ranges::any_of(arguments, is_it)) return name;
    }
    return row.name();
}

// Returns one entry for each value, in the order of the command line. If a switch is repeated, its
// last use counts.
ConfigEntries typed_options(const CLI::App& app, const OptionTable& table,
                            std::span<const char* const> arguments) {
    ConfigEntries typed;
    std::map<const CLI::Option*, std::size_t> uses;
    for (const CLI::Option* const option : app.parse_order()) {
        const OptionRow* const row = table.find("--" + option->get_single_name());
        if (row == nullptr) continue;
        const std::size_t use = uses[option]++;
        if (row->is_switch() && use > 0) continue;
        const std::string value =
            row->is_switch() ? flag_text(option->as<bool>()) : option->results().at(use);
        typed.push_back({row->name(), {value}, as_typed(*row, arguments)});
    }
    return typed;
}

// Prints the help or the version, without the final line break of `text`.
ExitCode print_text(const std::string& text) {
    tools::print_line(text.substr(0, text.size() - 1));
    if (const auto error = tools::output_error()) {
        complain("cannot write to standard output: " + error.message());
        return ExitCode::failure;
    }
    return ExitCode::success;
}

}  // namespace

OptionsReader add_agent_options(CLI::App& app) {
    const auto table = std::make_shared<const OptionTable>();
    for (const OptionRow& row : table->rows()) add_row(app, row);
    return [&app, table](int argc, const char* const* argv) -> Result<Options> {
        auto options =
            read_options(*table, typed_options(app, *table, {argv, static_cast<std::size_t>(argc)}));
        if (options) return options;
        return Error{Errc::invalid_argument, tools::without_keys(options.error().message(), argc, argv)};
    };
}

std::optional<ExitCode> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
    try {
        app.parse(tools::reversed_arguments(argc, argv));
        return std::nullopt;
    } catch (const CLI::Success& help_or_version) {
        std::ostringstream text;
        app.exit(help_or_version, text);
        return print_text(text.str());
    } catch (const CLI::ParseError& error) {
        const std::string text = tools::explain_parse_error(app, error, argc, argv);
        const bool is_command = !app.get_subcommands().empty();
        complain(is_command && !text.ends_with('?') ? text + "; see --help" : text);
    }
    return ExitCode::bad_input;
}

std::variant<Options, ExitCode> parse_command_line(int argc, const char* const* argv,
                                                   const tools::Manual& manual) {
    tools::Parser app("", "memberlist-agent");
    tools::set_manual(app, manual);
    const OptionsReader read = add_agent_options(app);
    if (const auto code = parse_arguments(app, argc, argv)) return *code;
    auto options = read(argc, argv);
    if (options) return std::move(*options);
    complain(options.error().message());
    return ExitCode::bad_input;
}

}  // namespace memberlist::agent
