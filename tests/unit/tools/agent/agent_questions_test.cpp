// How the doctor asks agents over HTTP, and what it makes of the answers.
#include "agent/client/agent_questions.hpp"

#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <thread>

#include "node_client/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {
namespace {

// Asks an agent that sends `answer` once, or again and again until the doctor hangs up.
std::optional<std::uint64_t> ask_agent(const std::string& answer, bool is_endless = false) {
    asio::io_context io;
    asio::ip::tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
    const std::uint16_t port = acceptor.local_endpoint().port();
    const std::jthread agent([&] {
        std::error_code error;
        asio::ip::tcp::socket client = acceptor.accept(error);
        std::string request;
        asio::read_until(client, asio::dynamic_buffer(request), "\r\n\r\n", error);
        do asio::write(client, asio::buffer(answer), error);
        while (is_endless && !error);
    });
    std::vector<tools::ObservedMember> members{
        {.name = "a", .address = SocketAddress::parse("127.0.0.1:7946").value()}};
    ask_agents(port, memberlist::test::patience, members);
    return members.front().buffer_drops;
}

TEST_CASE("the number of dropped packets is read from the agent's counters", "[tools][doctor][loopback]") {
    CHECK(ask_agent("HTTP/1.1 200 OK\r\nA: b\r\n\r\n{\"receive_buffer_drops\":7}") == 7);
}

TEST_CASE("an agent without that number is as good as none", "[tools][doctor][loopback]") {
    CHECK_FALSE(ask_agent("HTTP/1.1 404 Not Found\r\n\r\n{\"receive_buffer_drops\":7}"));
    CHECK_FALSE(ask_agent("HTTP/1.1 200 OK\r\n\r\n{\"receive_buffer_drops\":-7}"));
    CHECK_FALSE(ask_agent("HTTP/1.1 200 OK\r\n\r\n[7]"));
    CHECK_FALSE(ask_agent(""));
}

TEST_CASE("an agent that never stops sending is cut off", "[tools][doctor][loopback]") {
    CHECK_FALSE(ask_agent("HTTP/1.1 200 OK\r\n", true));
}

}  // namespace
}  // namespace memberlist::agent
