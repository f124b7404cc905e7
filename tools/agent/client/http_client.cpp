#include "agent/client/http_client.hpp"

#include <sys/un.h>

#include <limits>

#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

const auto never_give_up = [] { return std::error_code(); };

bool connect_to_path(const std::string& path, consul::HttpConnection& connection) {
    const os::Socket socket = os::open_socket(AF_UNIX, SOCK_STREAM);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const bool fits = path.copy(address.sun_path, sizeof address.sun_path - 1) == path.size();
    return !connection.adopt(socket) && fits &&
           ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

Result<consul::HttpConnection> connect_to_agent(const AgentAddress& agent) {
    consul::HttpConnection connection(std::chrono::seconds(10));
    if (agent.http.empty()) {
        if (connect_to_path(agent.socket, connection)) return connection;
        return Error{Errc::stream_closed, "cannot connect to " + agent.socket + "; is the agent running?"};
    }
    const auto resolved = tools::resolve(agent.http);
    if (!resolved) return resolved.error();
    std::error_code reason;
    for (const SocketAddress& candidate : *resolved) {
        reason = connection.open(candidate, nullptr, never_give_up);
        if (!reason) return connection;
    }
    return Error{Errc::stream_closed, "cannot connect to " + agent.http + ": " + reason.message() +
                                          "; does the agent run with --http?"};
}

Result<int> ask_agent_on(const AgentAddress& agent, consul::HttpConnection& connection,
                         const std::string& target, const std::string& body, const consul::OnPart& on_part) {
    consul::HttpFields fields{{"Host", agent.http.empty() ? "localhost" : agent.http}};
    if (!agent.http.empty() && !agent.token.empty()) fields["Authorization"] = "Bearer " + agent.token;
    if (!body.empty()) fields["Content-Type"] = "application/json";
    consul::AnswerReader reader(std::numeric_limits<std::size_t>::max());
    const auto answer =
        connection.exchange(consul::encode_request(body.empty() ? "GET" : "POST", target, fields, body),
                            std::chrono::minutes(1), reader, never_give_up, on_part);
    if (answer) return static_cast<int>(answer->status);
    return Error{Errc::stream_closed, (agent.http.empty() ? agent.socket : agent.http) +
                                          ": the agent did not answer in time, or has stopped"};
}

}  // namespace memberlist::agent
