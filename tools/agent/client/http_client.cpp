#include "agent/client/http_client.hpp"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <array>
#include <cerrno>

#include "agent/http/http_reader.hpp"
#include "agent/http/http_writer.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

namespace {

constexpr timeval answer_timeout{.tv_sec = 60, .tv_usec = 0};

// The socket is closed if nobody listens there.
serf::rpc::Socket connect_to(const std::string& path) {
    serf::rpc::Socket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const bool fits = path.copy(address.sun_path, sizeof address.sun_path - 1) == path.size();
    if (!fits ||
        ::connect(socket.descriptor(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
        socket.close();
    return socket;
}

bool receive(const serf::rpc::Socket& socket, std::string& text) {
    std::array<char, 16 * 1024> part;
    ssize_t size = 0;
    do {
        size = ::recv(socket.descriptor(), part.data(), part.size(), 0);
    } while (size < 0 && errno == EINTR);  // also when the process is stopped and continued
    if (size > 0) text.append(part.data(), static_cast<std::size_t>(size));
    return size > 0;
}

}  // namespace

Result<int> ask_agent_at(const std::string& socket, std::string_view method, std::string_view target,
                         std::string_view body, FunctionRef<bool(std::string_view part)> on_part) {
    const serf::rpc::Socket agent = connect_to(socket);
    if (!agent.is_open())
        return Error{Errc::stream_closed, "cannot connect to " + socket + "; is the agent running?"};
    return ask_agent_on({agent, socket}, method, target, body, on_part);
}

Result<int> ask_agent_on(const ConnectedAgent& agent, std::string_view method, std::string_view target,
                         std::string_view body, FunctionRef<bool(std::string_view part)> on_part) {
    ::setsockopt(agent.socket.descriptor(), SOL_SOCKET, SO_RCVTIMEO, &answer_timeout, sizeof answer_timeout);
    std::vector<HttpField> fields{{"Host", agent.host}};
    if (!agent.token.empty()) fields.push_back({"Authorization", "Bearer " + agent.token});
    if (!body.empty()) {
        fields.push_back({"Content-Type", "application/json"});
        fields.push_back({"Content-Length", std::to_string(body.size())});
    }
    // If this fails, there may be an answer that says why.
    agent.socket.send(as_bytes(request_head(method, target, fields) + std::string(body)));
    const auto status = read_answer([&](std::string& text) { return receive(agent.socket, text); }, on_part);
    if (!status)
        return Error{Errc::stream_closed, agent.name + ": the agent did not answer in time, or has stopped"};
    return *status;
}

}  // namespace memberlist::agent
