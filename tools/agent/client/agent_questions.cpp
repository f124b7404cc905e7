#include "agent/client/agent_questions.hpp"

#include <asio/awaitable.hpp>
#include <asio/buffer.hpp>
#include <asio/co_spawn.hpp>
#include <asio/read.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>
#include <nlohmann/json.hpp>

#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t answer_bytes_max = std::size_t{64} * 1024;

// Returns the number of dropped packets from the answer to a request for /v1/stats, if it has one.
std::optional<std::uint64_t> find_drops(std::string_view answer) {
    constexpr std::string_view head_end = "\r\n\r\n";
    const auto body = answer.find(head_end);
    const bool is_success = answer.starts_with("HTTP/1.") && answer.substr(0, 12).ends_with(" 200");
    if (!is_success || body == answer.npos) return std::nullopt;
    const auto stats = nlohmann::json::parse(answer.substr(body + head_end.size()), nullptr, false);
    if (!stats.is_object()) return std::nullopt;
    const auto drops = stats.find("receive_buffer_drops");
    if (drops == stats.end() || !drops->is_number_unsigned()) return std::nullopt;
    return drops->get<std::uint64_t>();
}

// Throws if the agent cannot be reached.
asio::awaitable<void> ask_for_drops(asio::io_context& io, SocketAddress address,
                                    std::optional<std::uint64_t>& drops) {
    asio::ip::tcp::socket socket(io);
    co_await socket.async_connect(tools::tcp_endpoint(address), asio::use_awaitable);
    const std::string request = "GET /v1/stats HTTP/1.0\r\nHost: " + address.to_string() + "\r\n\r\n";
    co_await asio::async_write(socket, asio::buffer(request), asio::use_awaitable);
    std::string answer;
    std::error_code end;
    co_await asio::async_read(socket, asio::dynamic_buffer(answer, answer_bytes_max),
                              asio::redirect_error(asio::use_awaitable, end));
    if (const auto found = find_drops(answer)) drops = found;
}

}  // namespace

void ask_agents(std::uint16_t port, Duration timeout, std::vector<tools::ObservedMember>& members) {
    asio::io_context io;
    for (tools::ObservedMember& member : members) {
        SocketAddress address = member.address;
        address.port = port;
        asio::co_spawn(io, ask_for_drops(io, address, member.buffer_drops),
                       // Errors are ignored, because most members have no agent at this port.
                       [](const std::exception_ptr&) {});
    }
    io.run_for(timeout);
}

}  // namespace memberlist::agent
