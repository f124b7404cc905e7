#include "agent/client/subcommands.hpp"

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>

#include "agent/client/control_client.hpp"
#include "agent/client/doctor_command.hpp"
#include "agent/client/serf_client.hpp"
#include "agent/system/error_output.hpp"
#include "base/function_ref.hpp"
#include "io/standard_streams.hpp"
#include "memberlist/version.hpp"

namespace memberlist::agent {

namespace {

constexpr const char* shared_options = "Options of all commands";

// The parsed command line.
struct Typed {
    Json arguments = Json::object();
    bool as_json = false;
    AgentAddress agent;
    RpcAddress rpc;
    std::map<const CLI::App*, std::function<ExitCode()>> runs;
};

// Makes a list of positional arguments continue after "--". At "--", CLI11 leaves a subcommand
// whose positional arguments all have a value, even if the last one accepts more. A further, hidden
// argument that never gets a value keeps the parser in the subcommand.
void continue_list_after_dashes(CLI::App& command) { command.add_option("more")->group(""); }

// The field `value_base64` of JSON is the option --value-base64.
std::string option_for_field(std::string field) {
    std::replace(field.begin(), field.end(), '_', '-');
    return "--" + field;
}

// Adds `argument` to the command's parser, which stores its value in `given`. `needs` decides
// whether the help begins with "With --serf". If `is_for_json`, the value has to be UTF-8.
void add_argument(CLI::App& command, const Argument& argument, Needs needs, bool is_for_json, Json& given) {
    const std::string name(argument.name);
    const std::string help = help_with(needs, argument.help);
    if (argument.form == Arg::flag) {
        command.add_flag(option_for_field(name), help)->each([&given, name](const std::string& text) {
            bool is_set = false;
            if (!CLI::detail::lexical_cast(text, is_set)) throw CLI::ValidationError("must be true or false");
            given[name] = is_set;
        });
        return;
    }
    const bool is_option = argument.form == Arg::option || argument.form == Arg::options;
    CLI::Option* const option = command.add_option(is_option ? option_for_field(name) : name, help);
    option->type_name(is_option ? std::string(argument.value) : "")->required(argument.is_required());
    if (argument.form == Arg::several) {
        option->expected(1, -1)->allow_extra_args();
        continue_list_after_dashes(command);
    }
    if (argument.is_list()) option->take_all();
    if (argument.check != nullptr) option->check(argument.check);
    option->each([&given, name, is_for_json, is_list = argument.is_list()](const std::string& text) {
        if (is_for_json && render_text(text, text.size(), TextForm::utf8) != text)
            throw CLI::ValidationError("must be UTF-8; a member's name may be given as hex:ff80");
        (is_list ? given[name].emplace_back() : given[name]) = text;
    });
}

// "keys use" is a subcommand of "keys".
CLI::App& add_subcommand(CLI::App& root, const Command& command, const std::string& help) {
    const std::string name(command.name);
    const std::size_t space = name.find(' ');
    if (space != name.npos)
        return *root.get_subcommand(name.substr(0, space))->add_subcommand(name.substr(space + 1), help);
    return *root.add_subcommand(name, help)->group(std::string(command.topic));
}

ExitCode run_typed(const std::vector<Argument>& arguments, Json& given, FunctionRef<Result<void>()> run) {
    for (const Argument& argument : arguments) {
        if (argument.form == Arg::key && given[argument.name] == "-")
            std::getline(std::cin, (given[argument.name] = "").get_ref<std::string&>());
    }
    Result<void> done;
    try {
        done = run();
    } catch (const Json::exception&) {
        done = Error{Errc::malformed_message, "the agent's answer has an unexpected form"};
    }
    if (const auto error = tools::output_error())
        done = Error{Errc::stream_closed, "cannot write to standard output: " + error.message()};
    if (!done) complain(done.error().message());
    return done ? ExitCode::success : ExitCode::failure;
}

// Returns the name of an argument that was given neither as NAME nor as --NAME-base64. CLI11 cannot
// require an argument that has two such forms.
std::optional<std::string> missing_in_both_forms(const Command& command, const Json& given) {
    constexpr std::string_view suffix = "_base64";
    for (const Argument& argument : command.arguments) {
        if (!argument.name.ends_with(suffix) || given.contains(std::string(argument.name))) continue;
        std::string plain(argument.name.substr(0, argument.name.size() - suffix.size()));
        if (!given.contains(plain)) return plain;
    }
    return std::nullopt;
}

void add_own_command(CLI::App& app, const Command& command, Typed& typed) {
    for (const Argument& argument : command.arguments)
        add_argument(app, argument, argument.needs, true, typed.arguments);
    // CLI11 hides the options of the group "" from the help.
    const char* const group = command.needs == Needs::nothing ? "" : shared_options;
    add_agent_address(app, group, typed.agent);
    for (const char* const name : {"--control", "--http"}) {
        app.get_option(name)->each([outer = app.get_parent(), name](const std::string&) {
            const CLI::Option* const before = outer->get_option_no_throw(name);
            if (before != nullptr && before->count() > 0) throw CLI::ValidationError("is given twice");
        });
    }
    const bool has_json = command.run_in_client == nullptr;
    app.add_flag("--json", typed.as_json, has_json ? "Print the answer as JSON" : "Ignored by this command")
        ->group(group);
    typed.runs[&app] = [&command, &typed] {
        if (const auto missing = missing_in_both_forms(command, typed.arguments)) {
            complain(*missing + " is required");
            return ExitCode::bad_input;
        }
        return run_typed(command.arguments, typed.arguments, [&] {
            return run_from_client(command, typed.arguments, typed.agent, typed.as_json);
        });
    };
}

void add_serf_commands(CLI::App& serf, Typed& typed) {
    add_rpc_address(serf, typed.rpc);
    serf.add_flag("--json", typed.as_json, "Print the answer as JSON");
    typed.runs[&serf] = [] {
        complain("serf needs a command; see memberlist-agent serf --help");
        return ExitCode::bad_input;
    };
    for (const Command& command : commands()) {
        const SerfClientCommand& client = command.serf_client;
        if (client.ask == nullptr) continue;
        CLI::App& app =
            add_subcommand(serf, command, std::string(client.help.empty() ? command.help : client.help));
        const std::vector<Argument> arguments = client.arguments.value_or(command.arguments);
        for (const Argument& argument : arguments)
            add_argument(app, argument, Needs::agent, false, typed.arguments);
        typed.runs[app.fallthrough()] = [&command, &typed, arguments] {
            return run_typed(arguments, typed.arguments, [&] {
                return run_over_rpc(command, typed.arguments, typed.rpc, typed.as_json);
            });
        };
    }
}

void add_doctor(CLI::App& doctor, Typed& typed) {
    typed.runs[&doctor] = [run = add_doctor_command(doctor)] { return static_cast<ExitCode>(run()); };
    continue_list_after_dashes(doctor);
    doctor.set_version_flag("--version", "memberlist-agent doctor " MEMBERLIST_VERSION,
                            "Print the version and exit");
}

// Called when the parser reaches a subcommand. The options of `root` are for starting an agent, so
// they stop reading the environment. An option typed before the subcommand is moved to the
// subcommand, or refused if the subcommand has no such option.
void take_over(CLI::App& root, CLI::App& command) {
    // After "--", CLI11 parses a command without listing it, and an agent would start.
    if (root.get_subcommands().empty()) throw CLI::ValidationError("a command must come before --");
    for (CLI::Option* const option : root.get_options()) {
        option->envname("");
        if (option == root.get_version_ptr()) continue;
        if (option->count() > 0) {
            // Unlike get_name(), get_single_name() also works for a hidden option.
            const std::string name = "--" + option->get_single_name();
            CLI::Option* const own = command.get_option_no_throw(name);
            if (own == nullptr)
                throw CLI::ValidationError("the command " + command.get_name() + " has no option " + name);
            own->add_result(option->results());
            option->clear();
        }
        // After "--", CLI11 may pass the rest of the line back to `root`.
        option->each([](const std::string&) { throw CLI::ValidationError("must come before --"); });
    }
}

const CLI::App* chosen_in(const CLI::App& app) {
    const auto parsed = app.get_subcommands();
    return parsed.empty() ? &app : chosen_in(*parsed.front());
}

}  // namespace

std::function<ExitCode()> add_subcommands(CLI::App& app) {
    const auto typed = std::make_shared<Typed>();
    app.require_subcommand(0, 1);
    // Refuse --json without a command. If unparsed words remain, the user has misspelled a command,
    // which gets its own error instead.
    const auto refuse_json = [&app] {
        if (app.remaining_size() == 0) throw CLI::ValidationError("--json needs a command, such as members");
    };
    app.add_flag_callback("--json", refuse_json)->group("");
    for (const Command& command : commands()) {
        CLI::App& own = add_subcommand(app, command, help_with(command.needs, command.help));
        switch (command.parser) {
            case Command::Parser::arguments: add_own_command(own, command, *typed); break;
            case Command::Parser::serf_client: add_serf_commands(own, *typed); break;
            case Command::Parser::doctor: add_doctor(own, *typed); break;
        }
        if (own.get_parent() != &app) continue;
        own.preparse_callback([&app, &own](std::size_t) { take_over(app, own); });
        // With this callback set, CLI11 reads the subcommand's environment variables only if the
        // subcommand is chosen.
        own.parse_complete_callback([] {});
    }
    return [&app, typed] { return typed->runs.at(chosen_in(app))(); };
}

ExitCode code_for_lost_output(const CLI::App& app) {
    const Command* const command = find_command(chosen_in(app)->get_name());
    const bool is_doctor = command != nullptr && command->parser == Command::Parser::doctor;
    return is_doctor ? ExitCode::bad_input : ExitCode::failure;
}

}  // namespace memberlist::agent
