// Clients of the control socket that do not read, or do not finish their requests.
#include "agent/http/control_server.hpp"

#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "agent/node/peer_observations.hpp"
#include "http_clients.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using test::connect_to;
using test::SlowReader;

struct FollowedAgent : test::AgentNode {
    explicit FollowedAgent(HttpTimeouts timeouts = test::patient) {
        node.peers = &peers;
        server = ControlServer::open(path, node, timeouts, 6).value();
    }

    const std::string path =
        std::filesystem::temp_directory_path() / ("followed-" + std::to_string(::getpid()) + ".sock");
    PeerObservations peers;
    std::unique_ptr<ControlServer> server;
};

// Clients that send this, and then do nothing.
class IdleClients {
public:
    IdleClients(const std::string& path, std::size_t count, const std::string& text) {
        while (descriptors_.size() < count) {
            descriptors_.push_back(connect_to(path));
            test::send_text(descriptors_.back(), text);
        }
    }
    ~IdleClients() {
        for (const int descriptor : descriptors_) ::close(descriptor);
    }
    IdleClients(const IdleClients&) = delete;
    IdleClients& operator=(const IdleClients&) = delete;

private:
    std::vector<int> descriptors_;
};

}  // namespace

TEST_CASE("a client that reads late is told how many events it has missed", "[tools][loopback]") {
    FollowedAgent agent;
    SlowReader client(connect_to(agent.path));
    agent.report_many();
    CHECK(client.count_events(FollowedAgent::many) == FollowedAgent::many);
    CHECK(client.has_missed_events());
}

TEST_CASE("clients that go away without reading make room for others", "[tools][loopback]") {
    FollowedAgent agent;
    for (int i = 0; i < 6; ++i) {
        std::optional<SlowReader> client;
        REQUIRE(test::eventually([&] { return client.emplace(connect_to(agent.path)).is_accepted(); }));
        agent.report_many();
    }
}

TEST_CASE("however many clients are slow, others are answered, and followers stay", "[tools][loopback]") {
    // Without others, each client could take an hour.
    FollowedAgent agent({.head = 1h, .request = 1h, .pause = 1h});
    Node gone;
    gone.name = "gone";
    gone.meta = Bytes(1'000'000, 'x');  // more than the system's buffers hold
    agent.peers.on_event(NodeLeft{gone});
    SlowReader follower(connect_to(agent.path));
    agent.report_many();

    std::string request;
    SECTION("they do not read a large answer") {
        request = "GET /v1/details HTTP/1.1\r\nHost: localhost\r\n\r\n";
    }
    SECTION("they send half a request") {
        request = "POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99\r\n\r\n{";
    }
    const IdleClients idle(agent.path, 8, request);  // more than there are threads
    const int client = connect_to(agent.path);
    test::send_text(client, "GET /v1/stats HTTP/1.1\r\nHost: localhost\r\n\r\n");
    REQUIRE(test::is_answered(client));
    CHECK_THAT(test::read_answer(client), Catch::StartsWith("HTTP/1.1 200"));
    CHECK(follower.count_events(FollowedAgent::many) == FollowedAgent::many);
}

}  // namespace memberlist::agent
