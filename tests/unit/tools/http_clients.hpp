// An agent without a process, and clients of its HTTP interface.
#pragma once

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <string>

#include "agent/commands/commands.hpp"
#include "agent/events/event_feed.hpp"
#include "agent/http/web_server.hpp"
#include "memberlist/testing.hpp"
#include "node_client/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::test {

using namespace memberlist::test;  // which this namespace hides from files in the same batch

// A starved client is not cut off. http_connection_test.cpp tests the limits, in virtual time.
inline constexpr HttpTimeouts patient{
    .head = patience, .request = patience, .linger = patience, .stall = std::chrono::hours(1)};

struct AgentNode {
    // More events than the agent holds for a client.
    static constexpr std::size_t many = 2'000;
    void report_many() {
        for (std::size_t i = 0; i < many; ++i) feed.on_message(message);
    }

    testing::Network network;
    EventFeed feed;
    CollectedMetrics metrics;
    CommandContext node{
        .list = create_node(network), .keyring = nullptr, .events = &feed, .metrics = &metrics};
    TopicMessage message{.sender = node.list.local_node(), .topic = "news", .payload = Bytes(256, 'x')};

private:
    static Memberlist create_node(testing::Network& network) {
        Config config = Config::lan();
        config.name = "a";
        config.log = nullptr;
        return network.create(config).value();
    }
};

inline int connect_to(const std::string& path) {
    const int descriptor = ::socket(AF_UNIX, SOCK_STREAM, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    REQUIRE(::connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    return descriptor;
}

inline int connect_to(const SocketAddress& address) {
    const auto endpoint = tools::tcp_endpoint(address);
    const int descriptor = ::socket(endpoint.protocol().family(), SOCK_STREAM, 0);
    REQUIRE(::connect(descriptor, endpoint.data(), static_cast<socklen_t>(endpoint.size())) == 0);
    return descriptor;
}

inline void send_text(int descriptor, const std::string& text) {
    REQUIRE(::send(descriptor, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size()));
}

// Waits for the beginning of an answer. Returns false if there is none within a minute.
inline bool is_answered(int descriptor) {
    pollfd client{.fd = descriptor, .events = POLLIN, .revents = 0};
    return ::poll(&client, 1, 60'000) == 1;
}

// Returns everything until the server closes the connection, and closes it, too.
inline std::string read_answer(int descriptor) {
    std::string answer;
    std::array<char, 4096> part{};
    for (ssize_t size = 1; size > 0;) {
        size = ::recv(descriptor, part.data(), part.size(), 0);
        if (size > 0) answer.append(part.data(), static_cast<std::size_t>(size));
    }
    ::close(descriptor);
    return answer;
}

// Follows events, but reads only when it is asked to.
class SlowReader {
public:
    explicit SlowReader(int connection, const std::string& fields = "") : descriptor_(connection) {
        send_text(descriptor_, "GET /v1/events HTTP/1.1\r\nHost: localhost\r\n" + fields + "\r\n");
        is_accepted_ = take_line() == "HTTP/1.1 200 OK\r\n";
        while (take_line() != "\r\n") {
        }
    }
    ~SlowReader() { ::close(descriptor_); }
    SlowReader(const SlowReader&) = delete;
    SlowReader& operator=(const SlowReader&) = delete;

    bool is_accepted() const { return is_accepted_; }
    // How many events it receives or is told that it has missed, until there are `total`.
    std::size_t count_events(std::size_t total) {
        std::size_t count = 0;
        while (count < total) {
            const Json event = next_event();
            const bool is_dropped = event.at("event") == "dropped";
            count += is_dropped ? event.at("count").get<std::size_t>() : 1;
            has_missed_events_ = has_missed_events_ || is_dropped;
        }
        return count;
    }
    bool has_missed_events() const { return has_missed_events_; }
    Json next_event() {
        constexpr std::string_view prefix = "data: ";
        std::string line;
        while (!line.starts_with(prefix)) {
            while (text_.find('\n') == std::string::npos) text_ += take_chunk();
            line = text_.substr(0, text_.find('\n'));
            text_.erase(0, line.size() + 1);
        }
        return Json::parse(line.substr(prefix.size()));
    }

private:
    std::string take_chunk() {
        const std::size_t size = std::stoul(take_line(), nullptr, 16);
        return take(size + 2).substr(0, size);
    }
    std::string take_line() {
        while (received_.find("\r\n") == std::string::npos) receive();
        return take(received_.find("\r\n") + 2);
    }
    std::string take(std::size_t bytes) {
        while (received_.size() < bytes) receive();
        std::string taken = received_.substr(0, bytes);
        received_.erase(0, bytes);
        return taken;
    }
    void receive() {
        std::array<char, 4096> part{};
        const ssize_t size = ::recv(descriptor_, part.data(), part.size(), 0);
        REQUIRE(size > 0);
        received_.append(part.data(), static_cast<std::size_t>(size));
    }

    const int descriptor_;
    bool is_accepted_ = false;
    bool has_missed_events_ = false;
    std::string received_;  // chunks
    std::string text_;      // their contents
};

}  // namespace memberlist::agent::test
