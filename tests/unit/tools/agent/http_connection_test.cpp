// Slow clients, in virtual time.
#include <sys/resource.h>

#include <utility>

#include "support/catch.hpp"
#include "virtual_client.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using Catch::EndsWith;
using Catch::StartsWith;
using test::VirtualClient;
using test::VirtualServer;

const std::string whole_request = "GET / HTTP/1.1\r\n\r\n";
const std::string half_head = "GET / HTTP/1.1\r\nX: ";
const std::string half_body = "POST / HTTP/1.1\r\nContent-Length: 1000000\r\n\r\nx";
const std::string large_answer = std::string(8'000'000, 'x') + "end";

void trickle(VirtualServer& server, VirtualClient& client) {
    server.every(50ms, [&client] { client.say("x"); });
}

// It takes over seven seconds to read the large answer.
void read_steadily(VirtualServer& server, VirtualClient& client) {
    server.every(20ms, [&client] { client.read(16 * 1024); });
}

// Answers with a stream of the texts that are put into `news`.
VirtualServer::Answer stream_of(std::string& news) {
    return [&news](const HttpRequest&) {
        return HttpResponse{.next = [&news] { return std::exchange(news, {}); }};
    };
}

}  // namespace

TEST_CASE("a request's head must arrive within three seconds, even if it keeps trickling in",
          "[tools][loopback]") {
    VirtualServer server;
    VirtualClient client(server, half_head);
    SECTION("it keeps arriving") { trickle(server, client); }
    SECTION("it does not") {}
    CHECK(client.await_disconnection() == 3s);
    CHECK(client.read_all().empty());
}

TEST_CASE("a request that keeps arriving, but too slowly, is refused after ten seconds",
          "[tools][loopback]") {
    VirtualServer server;
    VirtualClient client(server, half_body);
    trickle(server, client);
    CHECK(client.await_end_of_answer() == 10s);
    CHECK_THAT(client.read_all(), StartsWith("HTTP/1.1 408"));
}

TEST_CASE("a client that sends slowly loses its place once others need it, and not before",
          "[tools][loopback]") {
    const bool is_in_head = GENERATE(true, false);
    const auto alone = is_in_head ? 2s : 5s;
    VirtualServer server;
    VirtualClient client(server, is_in_head ? half_head : half_body);
    trickle(server, client);
    server.run_for(alone);
    CHECK_FALSE(client.is_disconnected());
    VirtualClient other(server, whole_request);
    CHECK(client.await_disconnection() == alone);
    CHECK(client.read_all().substr(0, 12) == (is_in_head ? "" : "HTTP/1.1 408"));
    CHECK_THAT(other.read_all(), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("a client that reads slowly, but steadily, loses its place once others need it, and not before",
          "[tools][loopback]") {
    VirtualServer server(large_answer);
    VirtualClient client(server, whole_request);
    read_steadily(server, client);
    SECTION("others need it after two seconds") {
        server.run_for(2s);
        CHECK_FALSE(client.is_disconnected());
        const VirtualClient other(server);
        CHECK(client.await_disconnection() == 2s);
        CHECK(client.read_all().size() < large_answer.size());
    }
    SECTION("nobody needs it") {
        CHECK(client.await_disconnection() > 7s);
        CHECK(client.read_all().ends_with(large_answer));
    }
}

TEST_CASE("a follower that reads slowly keeps its place while others wait", "[tools][loopback]") {
    std::string news = large_answer;
    VirtualServer server(stream_of(news));
    VirtualClient client(server, whole_request);
    const VirtualClient other(server);
    read_steadily(server, client);
    server.run_for(15s);
    CHECK_FALSE(client.is_disconnected());
    CHECK(client.read_all().find("xend") != std::string::npos);
}

TEST_CASE("however many others wait, a client may be slow for a quarter of a second in total",
          "[tools][loopback]") {
    VirtualServer server;
    VirtualClient client(server, half_head);
    const VirtualClient other(server);
    trickle(server, client);
    CHECK(client.await_disconnection() == 250ms);
}

TEST_CASE("a client may pause for a minute in a long answer, unless others need its place",
          "[tools][loopback]") {
    VirtualServer server(large_answer);
    VirtualClient client(server, whole_request);
    SECTION("it goes on") {
        server.run_for(GENERATE(1'500ms, 50'000ms));
        CHECK(client.read_all().ends_with(large_answer));
    }
    SECTION("it does not") { CHECK(client.await_disconnection() == 1min); }
    SECTION("it pauses again and again") {
        server.every(25s, [&] { client.read(1024 * 1024); });
        CHECK(client.await_disconnection() >= 1min);
        CHECK(client.await_disconnection() <= 62s);
    }
    SECTION("others wait") {
        const VirtualClient other(server);
        CHECK(client.await_disconnection() == 250ms);
    }
}

TEST_CASE("an answer ends a second after the agent is told to stop, however steadily the client reads",
          "[tools][loopback]") {
    VirtualServer server(large_answer);
    VirtualClient client(server, whole_request);
    SECTION("it reads") { read_steadily(server, client); }
    SECTION("it does not") {}
    server.run_for(2s);
    server.web.stop();
    CHECK(client.await_disconnection() == 3s);
}

TEST_CASE("an agent that is told to stop waits a quarter of a second for a request or a follower",
          "[tools][loopback]") {
    std::string news = large_answer;
    VirtualServer server(stream_of(news));
    VirtualClient client(server, GENERATE(half_head, whole_request));
    server.run_for(600ms);
    server.web.stop();
    CHECK(client.await_disconnection() == 850ms);
}

TEST_CASE("a client that keeps sending has a second to read its answer", "[tools][loopback]") {
    VirtualServer server;
    VirtualClient client(server, "POST / HTTP/1.1\r\nContent-Length: 2000000\r\n\r\n");
    trickle(server, client);
    CHECK(client.await_end_of_answer() == 0s);
    CHECK(client.await_disconnection() == 1s);
}

TEST_CASE("nobody waits for a client that has gone", "[tools][loopback]") {
    VirtualServer server(large_answer);
    VirtualClient client(server, GENERATE(half_head, half_body, whole_request));
    VirtualClient other(server, whole_request);
    CHECK(other.read_all().empty());
    client.leave();
    CHECK(other.read_all().ends_with(large_answer));
}

TEST_CASE("a stream has messages at once, comments while it is quiet, and a last chunk",
          "[tools][loopback]") {
    std::string news;
    VirtualServer server(stream_of(news));
    VirtualClient client(server, whole_request);
    news = "one";
    server.web.wake();
    CHECK_THAT(client.read_all(), EndsWith("\r\n\r\n3\r\none\r\n"));
    server.run_for(500ms);
    CHECK_THAT(client.read_all(), EndsWith("one\r\n3\r\n:\n\n\r\n3\r\n:\n\n\r\n"));
    server.web.stop();
    CHECK(client.await_disconnection() == 500ms);
    CHECK_THAT(client.read_all(), EndsWith(":\n\n\r\n0\r\n\r\n"));
}

TEST_CASE("a follower gets the messages from just before the server stops", "[tools][loopback]") {
    std::string news;
    VirtualServer server(stream_of(news));
    VirtualClient client(server, whole_request);
    news = "last";
    server.web.stop();
    client.await_disconnection();
    CHECK_THAT(client.read_all(), EndsWith("4\r\nlast\r\n0\r\n\r\n"));
}

TEST_CASE("a client waits while the agent has no descriptor for it", "[tools][loopback]") {
    VirtualServer server;
    CHECK_THAT(VirtualClient(server, whole_request).read_all(), StartsWith("HTTP/1.1 200"));
    VirtualClient client(server);
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
    client.say(whole_request);
    const bool is_answered = client.read(1);
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &usual) == 0);
    CHECK_FALSE(is_answered);
    CHECK_THAT(client.read_all(), StartsWith("HTTP/1.1 200"));
}

}  // namespace memberlist::agent
