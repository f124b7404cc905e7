#include "agent/client/control_client.hpp"

#include "agent/client/http_client.hpp"
#include "agent/http/http_message.hpp"
#include "agent/system/control_socket.hpp"
#include "common/standard_streams.hpp"

namespace memberlist::agent {

namespace {

constexpr std::chrono::seconds leave_timeout{20};  // the agent ends itself earlier

std::string query_of(const Json& arguments) {
    std::string query;
    for (const auto& [name, value] : arguments.items()) {
        for (const Json& text : value.is_array() ? value : Json::array({value}))
            query += (query.empty() ? "?" : "&") + name + "=" + percent_encoded(text.get<std::string>());
    }
    return query;
}

// Appends the agent's answer to `body`. Calls `on_more` after each part, until it returns false.
// Errors: `stream_closed`, if there is no answer; `remote_error`, if the agent refuses.
Result<void> request(const AgentAddress& agent, const Command& command, const Json& arguments,
                     std::string& body, FunctionRef<bool()> on_more) {
    const auto keep = [&](std::string_view part) {
        body += part;
        return on_more();
    };
    const auto status =
        command.changes ? ask_agent_at(agent.socket, "POST", command.path(), json_text(arguments), keep)
                        : ask_agent_at(agent.socket, "GET", command.path() + query_of(arguments), "", keep);
    if (!status) return status.error();
    if (*status == 200) return {};
    const Json refusal = Json::parse(body, nullptr, false);
    return Error{Errc::remote_error, refusal.is_object() ? refusal.value("error", body) : body};
}

Result<Json> answer_of(const AgentAddress& agent, const Command& command, const Json& arguments) {
    std::string body;
    if (auto asked = request(agent, command, arguments, body, [] { return true; }); !asked)
        return asked.error();
    return Json::parse(body, nullptr, false);
}

// Prints the data of server-sent events, a line each, until the agent ends.
Result<void> print_stream(const AgentAddress& agent, const Command& command, const Json& arguments) {
    std::string rest;  // also keeps a refusal, which has no empty line
    return request(agent, command, arguments, rest, [&] {
        for (std::size_t end = rest.find("\n\n"); end != rest.npos; end = rest.find("\n\n")) {
            constexpr std::string_view prefix = "data: ";
            const std::size_t data = rest.find(prefix);
            if (data < end) tools::print_line(rest.substr(data + prefix.size(), end - data - prefix.size()));
            rest.erase(0, end + 2);
        }
        return !tools::output_error();
    });
}

}  // namespace

Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent,
                             bool as_json) {
    if (command.needs != Needs::nothing && agent.socket.empty()) {
        const auto found = find_agent(control_folders());
        if (!found) return found.error();
        agent.socket = *found;
    }
    const auto call = [&](const std::string& name, const Json& given) {
        return answer_of(agent, *find_command(name), given);
    };
    if (command.run_in_client != nullptr) return command.run_in_client(call, arguments);
    if (command.follow != nullptr) return print_stream(agent, command, arguments);
    const auto answer = answer_of(agent, command, arguments);
    if (!answer) return answer.error();
    print_answer(*answer, command.print, as_json);
    // So that a script may start the next agent on the same port.
    if (command.ends_agent && !wait_for_end(agent.socket, leave_timeout))
        return Error{Errc::timed_out, "the agent has not stopped yet"};
    return {};
}

}  // namespace memberlist::agent
