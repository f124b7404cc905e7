#include "agent/http/socket_channel.hpp"

#include <sys/socket.h>

#include <array>

#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
constexpr auto readable = ClientChannel::Event::readable;
constexpr auto writable = ClientChannel::Event::writable;
constexpr auto happened = ClientChannel::Outcome::happened;
constexpr auto timed_out = ClientChannel::Outcome::timed_out;

std::array<int, 2> connected_sockets() {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0);
    return ends;
}

struct ClientSocket {
    // Sends as much as the system takes while the client does not read, and returns how much.
    std::size_t fill() {
        const std::string part(4096, 'x');
        std::size_t total = 0;
        for (std::size_t size = 1; size > 0; total += size) size = channel.send(part).value();
        return total;
    }
    std::string read(std::size_t bytes) const {
        std::string text(bytes, ' ');
        REQUIRE(::recv(client.descriptor(), text.data(), bytes, MSG_WAITALL) == static_cast<ssize_t>(bytes));
        return text;
    }

    const std::array<int, 2> ends = connected_sockets();
    serf::rpc::Socket client{ends[0]};
    SocketChannel channel{serf::rpc::Socket(ends[1])};
};

}  // namespace

TEST_CASE("a socket is readable once its client has sent something", "[tools][loopback]") {
    ClientSocket socket;
    std::array<char, 8> part{};
    CHECK(socket.channel.wait_for(readable, 0ms) == timed_out);
    CHECK(socket.channel.receive(part) == 0);
    REQUIRE(socket.client.send(as_bytes("hello")));
    CHECK(socket.channel.wait_for(readable, 1h) == happened);
    REQUIRE(socket.channel.receive(part) == 5);
    CHECK(std::string(part.data(), 5) == "hello");
}

TEST_CASE("a socket takes what fits, and more once its client reads", "[tools][loopback]") {
    ClientSocket socket;
    const std::size_t bytes = socket.fill();
    CHECK(socket.channel.wait_for(writable, 0ms) == timed_out);
    CHECK(socket.read(bytes) == std::string(bytes, 'x'));
    CHECK(socket.channel.wait_for(writable, 1h) == happened);
    CHECK(socket.channel.send("more") == 4);
    CHECK(socket.read(4) == "more");
    socket.channel.end_answer();
    char none = 0;
    CHECK(::recv(socket.client.descriptor(), &none, 1, 0) == 0);
}

TEST_CASE("nobody waits for a client that has gone", "[tools][loopback]") {
    ClientSocket socket;
    socket.fill();
    socket.client.close();
    std::array<char, 8> part{};
    CHECK(socket.channel.wait_for(writable, 1h) == happened);
    CHECK_FALSE(socket.channel.send("more"));
    CHECK(socket.channel.wait_for(readable, 1h) == happened);
    CHECK(socket.channel.receive(part) == 0);
}

}  // namespace memberlist::agent
