#include "agent/client/http_client.hpp"

#include <sys/un.h>

#include <limits>

#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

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
        reason = connection.open(candidate, nullptr, [] { return std::error_code(); });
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
    // We are asked every second. A longer gap means that this process was stopped, and perhaps the
    // agent with it, so that time does not count.
    Duration silence{};
    auto last = std::chrono::steady_clock::now();
    const auto why_give_up = [&] {
        const auto before = std::exchange(last, std::chrono::steady_clock::now());
        silence += std::min<Duration>(last - before, std::chrono::seconds(2));
        return silence < std::chrono::minutes(1) ? std::error_code() : make_error_code(Errc::timed_out);
    };
    const auto take_part = [&](std::string_view part) {
        silence = {};
        return on_part(part);
    };
    const auto answer =
        connection.exchange(consul::encode_request(body.empty() ? "GET" : "POST", target, fields, body),
                            std::chrono::years(100), reader, why_give_up, take_part);
    if (answer) return static_cast<int>(answer->status);
    return Error{Errc::stream_closed, (agent.http.empty() ? agent.socket : agent.http) +
                                          ": the agent did not answer in time, or has stopped"};
}

}  // namespace memberlist::agent
