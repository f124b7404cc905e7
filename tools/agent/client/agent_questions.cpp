#include "agent/client/agent_questions.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <nlohmann/json.hpp>

#include "consul/http_exchange.hpp"

namespace memberlist::agent {

namespace {

// Errors are ignored, because most members have no agent at this port.
asio::awaitable<void> ask_for_drops(asio::io_context& io, SocketAddress address, Duration timeout,
                                    std::optional<std::uint64_t>& drops) {
    const auto link = std::make_shared<transports::Link>(io.get_executor());
    const std::error_code error = co_await link->dial(address, nullptr);
    if (error) co_return;
    const std::string request = consul::encode_request("GET", "/v1/stats", {{"Host", address.to_string()}});
    consul::AnswerReader reader(std::size_t{64} * 1024);
    const consul::OnPart none;
    const auto answer = co_await consul::converse(*link, request, timeout, reader, none);
    if (!answer || answer->status != 200) co_return;
    const auto stats = nlohmann::json::parse(answer->body, nullptr, false);
    const auto found = stats.find("receive_buffer_drops");
    if (found != stats.end() && found->is_number_unsigned()) drops = found->get<std::uint64_t>();
}

}  // namespace

void ask_agents(std::uint16_t port, Duration timeout, std::vector<tools::ObservedMember>& members) {
    asio::io_context io;
    for (tools::ObservedMember& member : members) {
        SocketAddress address = member.address;
        address.port = port;
        asio::co_spawn(io, ask_for_drops(io, address, timeout, member.buffer_drops), asio::detached);
    }
    io.run_for(timeout);
}

}  // namespace memberlist::agent
