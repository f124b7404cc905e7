#include "agent/commands/command_table.hpp"

#include <algorithm>
#include <cctype>

#include "agent/commands/serf_commands.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

std::vector<Command> all_subjects() {
    const std::pair<std::string_view, std::vector<Command>> subjects[] = {
        {"Members", member_commands()},   {"Members", joining_commands()},
        {"Messages", message_commands()}, {"Messages", query_commands()},
        {"Tables", table_commands()},     {"Keys", key_commands()},
        {"Serf", tag_commands()},         {"Serf", serf_commands()},
        {"Consul", service_commands()},   {"Diagnosis", diagnosis_commands()},
    };
    std::vector<Command> all;
    for (const auto& [topic, rows] : subjects) {
        for (const Command& command : rows) all.emplace_back(command).topic = topic;
    }
    return all;
}

bool is_texts(const Json& value) {
    return value.is_array() && !value.empty() &&
           std::all_of(value.begin(), value.end(), [](const Json& entry) { return entry.is_string(); });
}

// Returns what is wrong with the argument, or null.
const char* fault_of(const Argument& argument, const Json& arguments, const CommandContext& node) {
    const auto given = arguments.find(argument.name);
    if (given == arguments.end()) return argument.is_required() ? "is missing" : nullptr;
    if (argument.needs == Needs::serf && !node.serf && *given != false)
        return "needs an agent that runs with --serf";
    if (argument.is_list()) return is_texts(*given) ? nullptr : "must be a list of strings";
    if (argument.form == Arg::flag) return given->is_boolean() ? nullptr : "must be true or false";
    return given->is_string() ? nullptr : "must be a string";
}

}  // namespace

std::string Command::path() const {
    std::string path = "/v1/" + std::string(name);
    std::replace(path.begin(), path.end(), ' ', '/');
    return path;
}

std::vector<std::string> Command::paths() const {
    if (run == nullptr && write == nullptr && follow == nullptr) return {};
    if (other_path.empty()) return {path()};
    return {path(), std::string(other_path)};
}

const std::vector<Command>& commands() {
    static const std::vector<Command> table = all_subjects();
    return table;
}

const Command* find_command(std::string_view name) {
    const auto found = std::find_if(commands().begin(), commands().end(),
                                    [&](const Command& command) { return command.name == name; });
    return found == commands().end() ? nullptr : &*found;
}

std::string help_with(Needs needs, std::string_view help) {
    if (needs != Needs::serf) return std::string(help);
    return std::string("With --serf: ") + static_cast<char>(std::tolower(help.front())) +
           std::string(help.substr(1));
}

Result<std::string> run(const Command& command, CommandContext& node, const Json& arguments) {
    if (!arguments.is_object()) return Error{Errc::invalid_argument, "the arguments must be a JSON object"};
    for (const Argument& argument : command.arguments) {
        if (const char* const fault = fault_of(argument, arguments, node))
            return Error{Errc::invalid_argument, "argument '" + std::string(argument.name) + "' " + fault};
    }
    for (const auto& [name, value] : arguments.items()) {
        const auto is_known = [&name = name](const Argument& argument) { return argument.name == name; };
        if (std::none_of(command.arguments.begin(), command.arguments.end(), is_known))
            return Error{Errc::invalid_argument, "there is no argument '" + name + "'"};
    }
    if (const auto serf = serf_of(node); !serf && command.needs == Needs::serf) return serf.error();
    if (command.write != nullptr) return command.write(node, arguments);
    return command.run(node, arguments).transform(tools::json_text);
}

std::string text_in(const Json& arguments, const char* name) { return arguments.value(name, std::string()); }

std::vector<std::string> texts_in(const Json& arguments, const char* name) {
    return arguments.value(name, std::vector<std::string>());
}

Result<void> check_topics(const CommandContext& node) {
    std::string reason = node.why_no_topics ? node.why_no_topics() : std::string();
    if (reason.empty()) return {};
    return Error{Errc::invalid_argument, std::move(reason)};
}

Result<Json> when_done(const Result<void>& result, const char* what) {
    if (!result) return result.error();
    return Json{{what, true}};
}

}  // namespace memberlist::agent
