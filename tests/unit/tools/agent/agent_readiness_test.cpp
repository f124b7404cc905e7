#include "agent/node/agent_readiness.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string>

#include "support/catch.hpp"

using Catch::Contains;
using memberlist::agent::AgentReadiness;

TEST_CASE("an agent with seeds is ready once it lists another member", "[tools]") {
    CHECK(AgentReadiness(false).obstacle().empty());
    AgentReadiness readiness(true);
    const memberlist::Event joined = memberlist::NodeJoined{};
    readiness.on_event(joined, 1);
    CHECK_THAT(readiness.obstacle(), Contains("has not joined"));
    readiness.on_event(joined, 2);
    CHECK(readiness.obstacle().empty());
}

TEST_CASE("an agent that leaves is no longer ready, whatever happens meanwhile", "[tools]") {
    AgentReadiness readiness(false);
    readiness.on_leave();
    CHECK_THAT(readiness.obstacle(), Contains("is leaving"));
    const memberlist::Event joined = memberlist::NodeJoined{};
    readiness.on_event(joined, 2);
    CHECK_THAT(readiness.obstacle(), Contains("is leaving"));
}

TEST_CASE("systemd is told that the agent is ready", "[tools][loopback]") {
    const std::string path = "/tmp/memberlist-notify-" + std::to_string(::getpid());
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, path.size());
    const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    REQUIRE(::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
    memberlist::agent::report_ready();
    ::unsetenv("NOTIFY_SOCKET");
    std::array<char, 100> buffer{};
    CHECK(::read(socket, buffer.data(), buffer.size()) == 7);
    CHECK(std::string(buffer.data()) == "READY=1");
    ::close(socket);
    ::unlink(path.c_str());
}
