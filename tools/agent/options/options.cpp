#include "agent/options/options.hpp"

#include <algorithm>
#include <array>
#include <sstream>

#include "agent/options/option_row.hpp"
#include "agent/options/option_sources.hpp"
#include "agent/system/error_output.hpp"
#include "api/settings.hpp"
#include "cli/arguments.hpp"
#include "cli/parser.hpp"
#include "files/standard_streams.hpp"
#include "os/process.hpp"

namespace memberlist::agent {

namespace {

// What the options have set so far. CLI11 reads those in the file first, so no row may depend on
// the order.
struct ParsedOptions {
    Options options;
    std::string for_serf;  ///< One of the given options that need --serf.
};

// Rejects an option in the place of a value. CLI11 would take it as the value and then report a
// misleading error.
Result<void> check_is_no_option(const CLI::App& app, const std::string& text) {
    const std::string option = text.substr(0, text.find('='));
    if (!option.starts_with("--") || app.get_option_no_throw(option) == nullptr) return {};
    return Error{Errc::invalid_argument, "needs a value, but is followed by " + option};
}

void read_option(const CLI::App& app, const OptionRow& row, const std::string& text, ParsedOptions& parsed) {
    const std::string name = row.names.substr(0, row.names.find(','));
    const std::string field = row.names.substr(row.names.rfind("--") + 2);
    auto read = check_is_no_option(app, text);
    if (read) read = row.value.read(parsed.options, text);
    if (!read) throw CLI::ValidationError(name, read.error().message());
    parsed.options.given[flag_of(row.rules.field.empty() ? field : row.rules.field)] =
        row.value.name == "FILE" ? name + ' ' + text : name;
    if (row.rules.needs == "--serf") parsed.for_serf = name;
}

std::string description_of(const OptionRow& row) {
    std::string text = row.help;
    if (!row.value.range.empty()) text.insert(std::min(text.find(". "), text.size()), ": " + row.value.range);
    if (!row.rules.needs.empty()) text += ". Needs " + row.rules.needs;
    for (const std::string& other : row.rules.excludes) text += ". Not with " + other;
    if (row.value.is_list) text += ". May be repeated";
    return row.value.usual.empty() ? text : text + ". Default: " + row.value.usual;
}

void add_row(CLI::App& app, const OptionRow& row, const std::shared_ptr<ParsedOptions>& parsed) {
    const CLI::callback_t read = [&app, row, parsed](const CLI::results_t& texts) {
        for (const std::string& text : texts) read_option(app, row, text, *parsed);
        return true;
    };
    CLI::Option* const option =
        row.value.name.empty()
            ? app.add_flag_callback(row.names, [read] { read({"true"}); })
            : app.add_option(row.names, read)->type_name(row.value.name)->default_str(row.value.usual);
    option->description(description_of(row))->envname(row.rules.environment_variable);
    option->group(row.rules.is_common ? common_group : row.group);
    if (row.value.is_list) option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

// Call it once all options exist. CLI11 cannot need one of two options, so complete() checks for
// --serf or --consul.
void add_rules(CLI::App& app, const OptionRow& row) {
    if (row.rules.excludes.empty() && (row.rules.needs.empty() || row.rules.needs == "--serf")) return;
    CLI::Option* const option = app.get_option(row.names.substr(0, row.names.find(',')));
    if (!row.rules.needs.empty() && row.rules.needs != "--serf") option->needs(row.rules.needs);
    for (const std::string& other : row.rules.excludes) {
        option->excludes(other);
        if (other == "--serf") option->excludes("--consul");
    }
}

// Returns the first seed without a node name, or nullptr if names are not required.
const std::string* nameless_seed(const Config& config) {
    if (!config.require_node_names) return nullptr;
    const auto has_no_name = [](const std::string& seed) { return seed.find('/') == std::string::npos; };
    const auto seed = std::find_if(config.seeds.begin(), config.seeds.end(), has_no_name);
    return seed == config.seeds.end() ? nullptr : &*seed;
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

// Options that were given take precedence over the preset.
Result<void> complete_own_cluster(Options& options) {
    Config& config = options.config;
    if ((options.is_own_cluster || config.has_own_key) &&
        (config.keyring == nullptr || config.keyring->empty()))
        return Error{Errc::invalid_argument,
                     "--own-cluster and --has-own-key require a key, such as that of --keys-file"};
    if (!options.is_own_cluster) return {};
    if (config.label.empty())
        return Error{Errc::invalid_argument,
                     "--own-cluster requires --label; without one, use --has-own-key true"};
    const Config preset = Config::own_cluster(config.label, {}, config);
    for (const Setting<Config>& row : settings::of_node) {
        if (!options.is_given(row.name)) row.set(config, row.get(preset));
    }
    if (!options.is_given("first_incarnation")) config.first_incarnation = preset.first_incarnation;
    return {};
}

Result<Options> complete(const CLI::App& app, ParsedOptions& parsed) {
    Options options = std::move(parsed.options);
    if (!options.is_given("name")) options.config.name = os::host_name();
    if (!options.is_given("bind_host")) options.config.bind_port = gossip_port(options.serf.consul.is_on);
    if (const std::string* seed = nameless_seed(options.config))
        return Error{Errc::invalid_argument, "--join " + *seed + ": --require-node-names requires NAME/HOST"};
    if (!options.serf.is_on && !parsed.for_serf.empty())
        return Error{
            Errc::invalid_argument,
            parsed.for_serf + " requires --serf; 'memberlist-agent agent' has all of Serf's defaults"};
    if (auto checked = complete_serf(options); !checked) return checked.error();
    if (auto checked = complete_transport(options); !checked) return checked.error();
    if (auto checked = complete_sources(app, options); !checked) return checked.error();
    if (auto checked = complete_own_cluster(options); !checked) return checked.error();
    return options;
}

}  // namespace

std::function<Result<Options>()> add_agent_options(CLI::App& app) {
    // The rows of --consul and --transport may be read after those that ask for the port.
    const auto port = [&app] {
        if (app.count("--transport") > 0) {
            const auto framing = tools::parse_transport(app["--transport"]->results().back());
            if (framing && *framing) return tools::default_port(*framing);
        }
        return gossip_port(app.count("--consul") > 0 && app["--consul"]->as<bool>());
    };
    const auto requires_names = [&app] { return requires_node_names(app); };
    const OptionRows subjects[] = {address_options(port, requires_names),
                                   transport_options(),
                                   node_options(),
                                   output_options(),
                                   http_options(),
                                   serf_options(),
                                   setting_options(),
                                   consul_options(),
                                   test_options()};
    const auto parsed = std::make_shared<ParsedOptions>();
    add_config_file(app);  // first, because it sets the others
    for (const OptionRows& rows : subjects) {
        for (const OptionRow& row : rows) add_row(app, row, parsed);
    }
    for (const OptionRows& rows : subjects) {
        for (const OptionRow& row : rows) add_rules(app, row);
    }
    return [&app, parsed] { return complete(app, *parsed); };
}

std::optional<ExitCode> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
    try {
        app.parse(tools::reversed_arguments(argc, argv));
        return std::nullopt;
    } catch (const CLI::Success& help_or_version) {
        std::ostringstream text;
        app.exit(help_or_version, text);
        return print_text(text.str());
    } catch (const CLI::ExcludesError& error) {
        complain(explain_exclusion(app, error, argc, argv));
    } catch (const CLI::ParseError& error) {
        const std::string text = explain_value(app, error, argc, argv);
        const bool is_command = !app.get_subcommands().empty();
        complain(is_command && !text.ends_with('?') ? text + "; see --help" : text);
    }
    return ExitCode::bad_input;
}

std::variant<Options, ExitCode> parse_command_line(int argc, const char* const* argv,
                                                   const tools::Manual& manual) {
    tools::Parser app("", "memberlist-agent");
    tools::set_manual(app, manual);
    const auto completed = add_agent_options(app);
    if (const auto code = parse_arguments(app, argc, argv)) return *code;
    auto options = completed();
    if (options) return std::move(*options);
    complain(options.error().message());
    return ExitCode::bad_input;
}

}  // namespace memberlist::agent
