#include "agent/client/http_client.hpp"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <array>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <cerrno>
#include <limits>
#include <optional>

#include "os/sockets.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

namespace {

constexpr timeval answer_timeout{.tv_sec = 60, .tv_usec = 0};

// Connects to the Unix socket at `path`. Returns a closed socket if nobody listens there.
serf::rpc::Socket connect_to(const std::string& path) {
    serf::rpc::Socket socket(os::open_socket(AF_UNIX, SOCK_STREAM));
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
        // EINTR also occurs when the process is stopped and continued.
    } while (size < 0 && errno == EINTR);
    if (size > 0) text.append(part.data(), static_cast<std::size_t>(size));
    return size > 0;
}

// Reads an HTTP response and returns its status, or nullopt if the response is malformed or ends
// early, or if `on_part` returned false.
std::optional<int> read_answer(const serf::rpc::Socket& socket, FunctionRef<bool(std::string_view)> on_part) {
    namespace http = boost::beast::http;
    http::response_parser<http::basic_dynamic_body<boost::beast::flat_buffer>> parser;
    // Allow any size. Beast 1.74 would treat a limit of `boost::none` as 0.
    parser.body_limit(std::numeric_limits<std::uint64_t>::max());
    auto& body = parser.get().body();
    for (std::string held; !parser.is_done(); body.clear()) {
        boost::beast::error_code error = http::error::need_more;
        if (!held.empty()) held.erase(0, parser.put(boost::asio::buffer(held), error));
        if (error == http::error::need_more && receive(socket, held)) continue;
        if (error == http::error::need_more && parser.is_header_done()) parser.put_eof(error);
        const std::string_view part(static_cast<const char*>(body.data().data()), body.size());
        if (error || (!part.empty() && !on_part(part))) return std::nullopt;
    }
    return static_cast<int>(parser.get().result_int());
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
    std::string request =
        std::string(method) + " " + std::string(target) + " HTTP/1.1\r\nHost: " + agent.host + "\r\n";
    if (!agent.token.empty()) request += "Authorization: Bearer " + agent.token + "\r\n";
    if (!body.empty())
        request +=
            "Content-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n";
    // Ignore a failed send: the agent may already have sent an answer that says why it stopped
    // reading.
    agent.socket.send(as_bytes(request + "\r\n" + std::string(body)));
    const auto status = read_answer(agent.socket, on_part);
    if (!status)
        return Error{Errc::stream_closed, agent.name + ": the agent did not answer in time, or has stopped"};
    return *status;
}

}  // namespace memberlist::agent
