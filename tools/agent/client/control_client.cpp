#include "agent/client/control_client.hpp"

#include <CLI/CLI.hpp>
#include <iostream>
#include <map>
#include <thread>

#include "agent/client/http_client.hpp"
#include "agent/commands/answer_text.hpp"
#include "agent/commands/key_commands.hpp"
#include "agent/commands/key_rotation.hpp"
#include "agent/http/http_message.hpp"
#include "agent/options/options.hpp"
#include "agent/system/control_socket.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/wiped.hpp"
#include "common/arguments.hpp"
#include "common/standard_streams.hpp"
#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

constexpr std::chrono::seconds leave_timeout{20};  // the agent ends itself earlier

// Printed by the client itself.
constexpr const char* keygen = "keygen";
constexpr const char* events_command = "events";
constexpr const char* monitor = "monitor";
constexpr const char* rotate = "rotate";

using Values = std::map<std::string, std::vector<std::string>, std::less<>>;

// The parsed command line.
struct Request {
    std::string socket;
    bool as_json = false;
    std::string resumed_key;  // of `keys rotate`
    unsigned wait_seconds = 60;
    std::string event_kinds;         // of `events`
    std::string log_level = "info";  // of `monitor`
    std::map<const CLI::App*, const Command*> commands;
    std::map<const CLI::App*, Values> values;
};

// "keys use" is a subcommand of "keys".
CLI::App& find_or_add(CLI::App& app, std::string_view name) {
    const auto space = name.find(' ');
    const std::string first(name.substr(0, space));
    const auto existing = app.get_subcommands([&](const CLI::App* any) { return any->get_name() == first; });
    CLI::App* found = existing.empty() ? app.add_subcommand(first)->fallthrough() : existing.front();
    return space == std::string_view::npos ? *found : find_or_add(*found, name.substr(space + 1));
}

void add_argument(CLI::App& command, const Argument& argument, std::vector<std::string>& given) {
    const std::string name(argument.name);
    const std::string help(argument.help);
    if (argument.kind == Argument::Kind::flag) {
        const auto note = [&given](std::int64_t count) { given = {count > 0 ? "true" : "false"}; };
        command.add_flag_function("--" + name, note, help);
        return;
    }
    CLI::Option* option = command.add_option((argument.is_option ? "--" : "") + name, given, help)
                              ->type_name(argument.is_option ? "VALUE" : "");
    if (argument.kind != Argument::Kind::texts) option->expected(1);
    // An option takes one value each time; otherwise it would take what follows, too.
    if (argument.kind != Argument::Kind::texts || argument.is_option) option->allow_extra_args(false);
    option->required(argument.is_required);
}

void add_command(CLI::App& app, const Command& command, Request& request) {
    CLI::App& own = find_or_add(app, command.name);
    own.description(std::string(command.help));
    request.commands[&own] = &command;
    Values& values = request.values[&own];
    for (const Argument& argument : command.arguments)
        add_argument(own, argument, values[std::string(argument.name)]);
}

const CLI::App& chosen(const CLI::App& app) {
    const auto parsed = app.get_subcommands();
    return parsed.empty() ? app : chosen(*parsed.front());
}

void check_is_utf8(std::string_view name, const std::string& text) {
    if (render_text(text, text.size(), TextForm::utf8) != text)
        throw CLI::ValidationError(std::string(name),
                                   "must be UTF-8; a member's name may be given as hex:ff80");
}

Json arguments_of(const Command& command, const Values& values) {
    Json arguments = Json::object();
    for (const Argument& argument : command.arguments) {
        const auto& given = values.at(std::string(argument.name));
        for (const std::string& text : given) check_is_utf8(argument.name, text);
        if (given.empty()) continue;
        if (argument.kind == Argument::Kind::texts) {
            arguments[argument.name] = given;
        } else if (argument.kind == Argument::Kind::flag) {
            arguments[argument.name] = given.front() == "true";
        } else if (argument.kind == Argument::Kind::key && given.front() == "-") {
            Wiped<std::string> line;
            std::getline(std::cin, *line.operator->());
            arguments[argument.name] = *line;
        } else {
            arguments[argument.name] = given.front();
        }
    }
    return arguments;
}

ExitCode fail(const std::string& why) {
    complain(why);
    return ExitCode::failure;
}

// Why the agent refuses, from the body of its answer.
std::string refusal(const std::string& body) {
    const Json answer = Json::parse(body, nullptr, false);
    return answer.is_object() ? answer.value("error", body) : body;
}

// One agent, as commands see it.
class Agent {
public:
    explicit Agent(std::string socket) : socket_(std::move(socket)) {}

    // Errors: `stream_closed`, if there is no answer; `remote_error`, if the agent refuses.
    Result<Json> run(const Command& command, const Json& arguments) const {
        std::string body;
        const auto keep = [&](std::string_view part) {
            body += part;
            return true;
        };
        const auto status =
            command.changes ? ask_agent_at(socket_, "POST", command.path(), arguments.dump(), keep)
                            : ask_agent_at(socket_, "GET", command.path() + query_of(arguments), "", keep);
        if (!status) return status.error();
        if (*status == 200) return Json::parse(body, nullptr, false);
        return Error{Errc::remote_error, refusal(body)};
    }
    const std::string& socket() const { return socket_; }

private:
    static std::string query_of(const Json& arguments) {
        std::string query;
        for (const auto& [name, value] : arguments.items()) {
            for (const Json& text : value.is_array() ? value : Json::array({value}))
                query += (query.empty() ? "?" : "&") + name + "=" + percent_encoded(text.get<std::string>());
        }
        return query;
    }

    const std::string socket_;
};

// Prints the data of server-sent events, a line each, until the agent ends.
ExitCode print_stream(const Agent& agent, const std::string& path) {
    std::string rest;
    std::string last_line;  // without event data: the error, if the agent refuses
    const auto print = [&](std::string_view part) {
        rest += part;
        for (std::size_t end = rest.find('\n'); end != std::string::npos; end = rest.find('\n')) {
            constexpr std::string_view prefix = "data: ";
            const std::string line = rest.substr(0, end);
            rest.erase(0, end + 1);
            if (line.starts_with(prefix)) {
                tools::print_line(line.substr(prefix.size()));
            } else {
                last_line = line;
            }
        }
        return !tools::output_error();
    };
    const auto status = ask_agent_at(agent.socket(), "GET", path, "", print);
    if (tools::output_error()) return ExitCode::failure;
    if (!status) return fail(status.error().message());
    return *status == 200 ? ExitCode::success : fail(refusal(last_line));
}

// Tries for `--wait` seconds, because members may be missing.
ExitCode rotate_keys(Agent& agent, const Request& request) {
    if (const auto checked = check_fingerprints(); !checked) return fail(checked.error().message());
    Wiped key(request.resumed_key);
    if (key->empty()) {
        const auto generated = generate_key();
        if (!generated) return fail(generated.error().message());
        const Wiped bytes(*generated);
        *key.operator->() = to_base64(*bytes);
        tools::print_line("fingerprint of the new key: " + fingerprint(*bytes));
    }
    KeyRotation rotation(
        *key,
        [&](const std::string& command, const Json& arguments) {
            return agent.run(*find_command(command), arguments);
        },
        tools::print_line);
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(request.wait_seconds);
    for (;;) {
        const auto is_complete = rotation.advance();
        if (!is_complete) return fail(is_complete.error().message());
        if (*is_complete) return ExitCode::success;
        if (std::chrono::steady_clock::now() >= end) break;
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }
    return fail(
        "some members have not confirmed the change. Restart them, or run 'force-leave NAME' for those that "
        "are gone for good. Then run: keys rotate --resume " +
        rotation.fingerprint());
}

ExitCode ask_agent(const CLI::App& parsed, const Request& request) {
    const auto socket =
        request.socket.empty() ? find_agent(control_folders()) : Result<std::string>(request.socket);
    if (!socket) return fail(socket.error().message());
    Agent agent(*socket);
    if (parsed.get_name() == events_command)
        return print_stream(agent, "/v1/events?kinds=" + percent_encoded(request.event_kinds));
    if (parsed.get_name() == monitor)
        return print_stream(agent, "/v1/monitor?level=" + percent_encoded(request.log_level));
    if (parsed.get_name() == rotate) return rotate_keys(agent, request);
    const Command& command = *request.commands.at(&parsed);
    const auto answer = agent.run(command, arguments_of(command, request.values.at(&parsed)));
    if (!answer) return fail(answer.error().message());
    print_answer(*answer, request.as_json);
    // So that a script may start the next agent on the same port.
    if (command.name == "leave" && !wait_for_end(agent.socket(), leave_timeout))
        return fail("the agent has not stopped yet");
    return ExitCode::success;
}

ExitCode print_new_key() {
    auto key = generate_key();
    if (!key) return fail(key.error().message());
    const Wiped bytes(std::move(*key));
    tools::print_line(to_base64(*bytes));
    return ExitCode::success;
}

void add_commands(CLI::App& app, Request& request) {
    app.require_subcommand(1);
    app.footer(
        "Each command also takes --control PATH, the control socket of the agent, and --json, which prints "
        "the answer as JSON");
    app.add_option("--control", request.socket,
                   "Control socket of the agent (default: that of the only agent running)")
        ->type_name("PATH");
    app.add_flag("--json", request.as_json, "Print the answer as JSON");
    for (const Command& command : commands()) add_command(app, command, request);
    CLI::App* rotation =
        find_or_add(app, "keys")
            .add_subcommand(rotate,
                            "With --serf: give the cluster a new key. Waits for all members that this agent "
                            "has seen since it started, unless they have left")
            ->fallthrough();
    const auto is_fingerprint = [](const std::string& text) {
        const bool is_right = text.size() == 16 && parse_hex(text).has_value();
        return is_right ? std::string() : std::string("must be the 16 digits that the command printed");
    };
    rotation
        ->add_option("--resume", request.resumed_key,
                     "Resume an interrupted rotation to the key with this fingerprint")
        ->type_name("FINGERPRINT")
        ->check(CLI::Validator(is_fingerprint, ""));
    rotation->add_option("--wait", request.wait_seconds, "How long to wait for missing members (default: 60)")
        ->type_name("SECONDS")
        ->check(CLI::Range(0U, 86'400U));
    app.add_subcommand(events_command, "Print new events as they happen, as JSON lines")
        ->fallthrough()
        ->add_option("kinds", request.event_kinds,
                     "With --serf: which events, such as member-join,user:deploy,query (default: all)")
        ->type_name("");
    app.add_subcommand(monitor, "With --serf: print the latest log lines, then follow the log")
        ->fallthrough()
        ->add_option("--level", request.log_level,
                     "The lowest level: err, warn, info (default), debug or trace")
        ->type_name("LEVEL");
    app.add_subcommand(keygen, "Print a new random key for --encrypt or --keys-file")->fallthrough();
}

}  // namespace

bool is_client_command(int argc, const char* const* argv) {
    for (int i = 1; i < argc; ++i) {
        const std::string_view argument = argv[i];
        if (argument == "--control") {
            ++i;
        } else if (argument != "--json" && !argument.starts_with("--control=")) {
            return !argument.starts_with('-');
        }
    }
    return false;
}

int run_client(int argc, const char* const* argv) {
    CLI::App app("Commands for a running agent", "memberlist-agent");
    Request request;
    add_commands(app, request);
    ExitCode code = ExitCode::success;
    try {
        app.parse(tools::reversed_arguments(argc, argv));
        const CLI::App& parsed = chosen(app);
        code = parsed.get_name() == keygen ? print_new_key() : ask_agent(parsed, request);
    } catch (const CLI::Success& help) {
        std::ostringstream text;
        app.exit(help, text);
        tools::print_line(text.str().substr(0, text.str().size() - 1));
    } catch (const CLI::ParseError& error) {
        const bool is_clear = !app.get_subcommands().empty();
        complain((is_clear ? tools::explain_parse_error(app, error, argc, argv)
                           : "unknown command, or too many arguments") +
                 std::string("; see --help"));
        code = ExitCode::bad_input;
    }
    if (const auto error = tools::output_error())
        code = fail("cannot write to standard output: " + error.message());
    finish_errors();
    return static_cast<int>(code);
}

}  // namespace memberlist::agent
