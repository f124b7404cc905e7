// Clients that follow events and pause, in virtual time.
#include "agent/http/routes.hpp"

#include "http_clients.hpp"
#include "virtual_client.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Catch::StartsWith;
using test::VirtualClient;
using test::VirtualServer;

// Asks for all events since the agent started.
const std::string follow_all = "GET /v1/events?after=0 HTTP/1.1\r\nHost: localhost\r\n\r\n";

// Has more events for a client than it takes while it does not read.
struct BusyAgent : test::AgentNode {
    BusyAgent() {
        feed.keep_history();
        for (int i = 0; i < 1'000; ++i) feed.on_message(message);
    }
};

}  // namespace

TEST_CASE("a client that reads once a minute can follow events, and is told that it has missed some",
          "[tools][loopback]") {
    BusyAgent agent;
    Routes routes(agent.node, {});
    VirtualServer server([&](const HttpRequest& request) { return routes.answer(request); });
    VirtualClient client(server, follow_all);
    const VirtualClient waiting(server);
    server.every(1min, [&] {
        agent.report_many();
        client.read_all();
    });
    server.every(10min, [&] { server.web.stop(); });
    CHECK(client.await_disconnection() == 10min);
    CHECK_THAT(client.read_all(), StartsWith("HTTP/1.1 200") && Contains(R"("event":"dropped")"));
}

TEST_CASE("a client that goes away while it pauses makes room for another", "[tools][loopback]") {
    BusyAgent agent;
    Routes routes(agent.node, {.followers_max = 1});
    VirtualServer server([&](const HttpRequest& request) { return routes.answer(request); });
    for (int i = 0; i < 3; ++i) {
        VirtualClient client(server, follow_all);
        server.run_for(1min);
        CHECK_FALSE(client.is_disconnected());
        CHECK_THAT(client.read_all(), StartsWith("HTTP/1.1 200"));
        client.leave();
        server.run_for(250ms);
    }
}

}  // namespace memberlist::agent
