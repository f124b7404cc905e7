#include "agent/client/control_client.hpp"

#include <cstdlib>
#include <thread>

#include "agent/options/http_options.hpp"
#include "agent/system/control_socket.hpp"
#include "io/standard_streams.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

// How long to wait for a leaving agent to exit. By default, the agent's own limit is shorter,
// unless it also has to wait for event handlers (see serf_stop_timeout()).
constexpr std::chrono::seconds leave_timeout{20};

constexpr const char* token_variable = "MEMBERLIST_HTTP_TOKEN";

// Fills in the control socket or the HTTP token if the command line does not give it.
Result<void> complete_address(AgentAddress& agent) {
    if (!agent.http.empty() && !agent.socket.empty())
        return Error{Errc::invalid_argument, "--control cannot be used together with --http"};
    if (agent.http.empty() && agent.socket.empty())
        return find_agent(control_folders()).transform([&](const std::string& path) { agent.socket = path; });
    const char* const token = std::getenv(token_variable);
    if (agent.http.empty() || !agent.token.empty() || token == nullptr) return {};
    agent.token = token;
    if (render_text(agent.token, agent.token.size(), TextForm::printable) == agent.token) return {};
    return Error{Errc::invalid_argument,
                 std::string(token_variable) + " must be one line of printable ASCII"};
}

bool wait_for_agent_to_end(const AgentAddress& agent) {
    if (agent.http.empty()) return wait_for_end(agent.socket, leave_timeout);
    const auto end = std::chrono::steady_clock::now() + leave_timeout;
    while (connect_to_agent(agent)) {
        if (std::chrono::steady_clock::now() >= end) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return true;
}

std::string query_of(const Json& arguments) {
    std::string query;
    for (const auto& [name, value] : arguments.items()) {
        for (const Json& text : value.is_array() ? value : Json::array({value}))
            query += (query.empty() ? "?" : "&") + name + "=" +
                     consul::url_encoded(text.is_string() ? text.get<std::string>() : text.dump());
    }
    return query;
}

Result<int> send_request(AgentAddress agent, const Command& command, const Json& arguments,
                         const consul::OnPart& on_part) {
    auto connection = connect_to_agent(agent);
    if (!connection) return connection.error();
    // The connection is not encrypted, so send the bearer token only with commands that require it.
    if (command.open_to == Readers::everybody) agent.token.clear();
    auto status =
        ask_agent_on(agent, *connection, command.path() + (command.changes ? "" : query_of(arguments)),
                     command.changes ? tools::json_text(arguments) : "", on_part);
    if (!status && !agent.http.empty() && command.follow == nullptr)
        status.error().detail += "; is this the port of its --http?";
    return status;
}

Error refusal_of(const AgentAddress& agent, int status, const std::string& body) {
    if (status == 401)
        return {Errc::remote_error, std::string(agent.token.empty() ? "this command needs the agent's token"
                                                                    : "the token is wrong") +
                                        "; pass it with --http-token-file FILE, or in " + token_variable};
    const auto answer = parse_answer(body);
    if (answer && answer->contains("error"))
        return {status == 400 ? Errc::invalid_argument : Errc::remote_error, answer->value("error", "")};
    return {Errc::remote_error,
            "the answer has the status " + std::to_string(status) + " and is not that of an agent"};
}

// Appends the agent's answer to `body`. Calls `on_more` after each part, until it returns false.
// Errors: `stream_closed`, if there is no answer; `invalid_argument` or `remote_error`, if the
// agent refuses.
Result<void> receive_answer(const AgentAddress& agent, const Command& command, const Json& arguments,
                            std::string& body, FunctionRef<bool()> on_more) {
    const auto status = send_request(agent, command, arguments, [&](std::string_view part) {
        body += part;
        return on_more();
    });
    if (!status) return status.error();
    if (*status != 200) return refusal_of(agent, *status, body);
    return {};
}

Result<Json> answer_of(const AgentAddress& agent, const Command& command, const Json& arguments) {
    std::string body;
    if (auto asked = receive_answer(agent, command, arguments, body, [] { return true; }); !asked)
        return asked.error();
    return parse_answer(body);
}

// Prints the data of server-sent events, a line each, until the agent ends.
Result<void> print_stream(const AgentAddress& agent, const Command& command, const Json& arguments) {
    // Text that is not printed yet. An empty line ends each server-sent event. An error answer has
    // no empty line, so it stays in this buffer whole.
    std::string rest;
    return receive_answer(agent, command, arguments, rest, [&] {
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

void add_agent_address(CLI::App& command, const std::string& group, AgentAddress& agent) {
    const auto is_address = [](const std::string& text) {
        const auto parts = HostPort::parse(text);
        const bool is_right = parts && !parts->host.empty() && parts->port.value_or(0) != 0;
        return std::string(is_right ? "" : "must be HOST:PORT, such as 127.0.0.1:8080");
    };
    const auto read_token = [&agent](const std::string& path) {
        auto token = read_http_token(path);
        if (!token) throw CLI::ValidationError(token.error().message());
        agent.token = std::move(*token);
    };
    command
        .add_option("--control", agent.socket,
                    "Control socket of the agent (default: that of the only agent running)")
        ->type_name("PATH")
        ->group(group);
    command.add_option("--http", agent.http, "Ask the agent that serves HTTP on this address instead")
        ->type_name("HOST:PORT")
        ->group(group)
        ->check(is_address)
        ->excludes("--control");
    command
        .add_option("--http-token-file",
                    "With --http: read the agent's token from this file (default: the environment variable "
                    "MEMBERLIST_HTTP_TOKEN)")
        ->type_name("FILE")
        ->group(group)
        ->each(read_token);
}

Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent,
                             bool as_json) {
    if (command.needs != Needs::nothing) {
        if (auto completed = complete_address(agent); !completed) return completed;
    }
    const auto call = [&](const std::string& name, const Json& given) {
        return answer_of(agent, *find_command(name), given);
    };
    if (command.run_in_client != nullptr) return command.run_in_client(call, arguments);
    if (command.follow != nullptr) return print_stream(agent, command, arguments);
    const auto answer = answer_of(agent, command, arguments);
    if (!answer) return answer.error();
    print_answer(*answer, command.print, command.notes, as_json);
    if (command.postscript != nullptr && !as_json) {
        if (const std::string line = command.postscript(call, arguments); !line.empty()) print_note(line);
    }
    // Wait until the agent has exited, so that a script can start the next one on the same port.
    if (command.ends_agent && !wait_for_agent_to_end(agent))
        return Error{Errc::timed_out, "the agent has not stopped yet"};
    return {};
}

}  // namespace memberlist::agent
