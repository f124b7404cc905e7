#include "agent/client/http_client.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <thread>

#include "agent/http/http_message.hpp"
#include "scratch_folder.hpp"
#include "serf/rpc/socket.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

// What the client makes of `answer`, sent in parts of this size: the status and the body, or
// "failed".
std::string client_reads(const std::string& answer, std::size_t size) {
    const memberlist::test::ScratchFolder folder;
    const std::string path = folder.path();
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    const serf::rpc::Socket listener(::socket(AF_UNIX, SOCK_STREAM, 0));
    REQUIRE(::bind(listener.descriptor(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(listener.descriptor(), 1) == 0);
    std::string request;
    std::jthread agent([&] {
        const serf::rpc::Socket client(::accept(listener.descriptor(), nullptr, nullptr));
        for (char next = 0; !request.ends_with("{}") && ::recv(client.descriptor(), &next, 1, 0) == 1;)
            request += next;
        for (std::size_t sent = 0; sent < answer.size(); sent += size)
            client.send(as_bytes(answer.substr(sent, size)));
    });
    std::string body;
    auto connection = connect_to_agent({path}).value();
    const auto status = ask_agent_on({path}, connection, "/v1/leave?x=%20", "{}", [&](std::string_view part) {
        body += part;
        return true;
    });
    agent.join();
    CHECK(request ==
          "POST /v1/leave?x=%20 HTTP/1.1\r\nContent-Type: application/json\r\nHost: localhost\r\n"
          "Content-Length: 2\r\n\r\n{}");
    return status ? std::to_string(*status) + " " + body : "failed";
}

}  // namespace

TEST_CASE("what the agent writes, its client can read", "[tools][loopback]") {
    const std::string with_length = head_of({.status = 404, .body = "hello"}, true) + "hello";
    CHECK_THAT(with_length, Catch::StartsWith("HTTP/1.1 404 Not Found\r\n") &&
                                Catch::EndsWith("Content-Length: 5\r\n\r\nhello"));
    const HttpResponse stream{.next = [] { return std::string(); }};
    const std::string in_chunks = head_of(stream, true) + body_chunk("hello, ") + body_chunk("world");
    for (const std::size_t size : {std::size_t{1}, std::size_t{4096}}) {
        CHECK(client_reads(with_length, size) == "404 hello");
        CHECK(client_reads(in_chunks + body_chunk(""), size) == "200 hello, world");
        CHECK(client_reads(head_of(stream, false) + "hello", size) == "200 hello");
        CHECK(client_reads(in_chunks, size) == "failed");
        CHECK(client_reads("hello", size) == "failed");
        CHECK(client_reads("", size) == "failed");
    }
}

}  // namespace memberlist::agent
