// A WebServer without a thread and its clients, in virtual time. They use Unix sockets, which
// deliver at once, so every run is the same.
#pragma once

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "agent/http/web_server.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::test {

using namespace memberlist::test;  // which this namespace hides from files in the same batch

class VirtualServer {
public:
    using Answer = std::function<HttpResponse(const HttpRequest&)>;

    // It has one place, so a second client waits.
    explicit VirtualServer(Answer answer)
        : web(listen(),
              {.answer = std::move(answer), .now = [this] { return WebServer::Clock::time_point(time_); }}) {}
    // Answers each request with this body, and with the status of its fault.
    explicit VirtualServer(const std::string& body = "")
        : VirtualServer([body](const HttpRequest& request) {
              return HttpResponse{.status = request.fault ? request.fault->status : 200, .body = body};
          }) {}

    serf::rpc::Socket connect() const {
        serf::rpc::Socket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0));
        REQUIRE(::connect(socket.descriptor(), reinterpret_cast<const sockaddr*>(&address_), size_) == 0);
        return socket;
    }
    // Calls `action` each time that this period has passed.
    void every(std::chrono::milliseconds period, std::function<void()> action) {
        habits_.push_back({period, std::move(action)});
    }
    // Lets time pass until `condition` holds, at most an hour. Returns the time since the start.
    std::chrono::milliseconds run_until(const std::function<bool()>& condition) {
        for (web.poll(); !condition() && time_ < std::chrono::hours(1); web.poll()) {
            time_ += std::chrono::milliseconds(10);
            for (const Habit& habit : habits_)
                if ((time_ % habit.period).count() == 0) habit.action();
        }
        return time_;
    }
    void run_for(std::chrono::milliseconds period) {
        run_until([this, end = time_ + period] { return time_ >= end; });
    }

private:
    struct Habit {
        std::chrono::milliseconds period;
        std::function<void()> action;
    };

    // The system chooses an abstract address.
    serf::rpc::Socket listen() {
        serf::rpc::Socket socket(::socket(AF_UNIX, SOCK_STREAM, 0));
        address_.sun_family = AF_UNIX;
        auto* const address = reinterpret_cast<sockaddr*>(&address_);
        REQUIRE(::bind(socket.descriptor(), address, sizeof address_.sun_family) == 0);
        REQUIRE(::listen(socket.descriptor(), SOMAXCONN) == 0);
        REQUIRE(::getsockname(socket.descriptor(), address, &size_) == 0);
        return socket;
    }

    sockaddr_un address_{};
    socklen_t size_ = sizeof address_;
    std::chrono::milliseconds time_{0};
    std::vector<Habit> habits_;

public:
    WebServer web;
};

class VirtualClient {
public:
    explicit VirtualClient(VirtualServer& server, std::string_view request = "")
        : server_(server), socket_(server.connect()) {
        say(request);
    }

    // Lets the server read each part. Stops if the server takes no more.
    void say(std::string_view text, std::size_t part_bytes = 4096) {
        while (!text.empty()) {
            const ssize_t sent =
                ::send(socket_.descriptor(), text.data(), std::min(text.size(), part_bytes), MSG_NOSIGNAL);
            if (sent <= 0) return;
            text.remove_prefix(static_cast<std::size_t>(sent));
            server_.web.poll();
        }
    }
    void say_no_more() {
        ::shutdown(socket_.descriptor(), SHUT_WR);
        server_.web.poll();
    }
    // Returns whether there was anything to read.
    bool read(std::size_t bytes_max) {
        std::string part(bytes_max, ' ');
        const ssize_t size = ::recv(socket_.descriptor(), part.data(), part.size(), 0);
        if (size > 0) answer_.append(part, 0, static_cast<std::size_t>(size));
        return size > 0;
    }
    // Reads all that the server sends while no time passes. Returns the whole answer so far.
    const std::string& read_all() {
        for (server_.web.poll(); read(64 * 1024);) server_.web.poll();
        return answer_;
    }
    void leave() { socket_.close(); }

    // Both let time pass, and return the time since the start.
    std::chrono::milliseconds await_end_of_answer() { return await(POLLRDHUP); }
    std::chrono::milliseconds await_disconnection() { return await(POLLHUP); }
    bool is_disconnected() const { return has(POLLHUP); }

private:
    bool has(short event) const {
        pollfd client{.fd = socket_.descriptor(), .events = event, .revents = 0};
        return ::poll(&client, 1, 0) == 1 && (client.revents & event) != 0;
    }
    std::chrono::milliseconds await(short event) {
        return server_.run_until([&] { return has(event); });
    }

    VirtualServer& server_;
    serf::rpc::Socket socket_;
    std::string answer_;
};

}  // namespace memberlist::agent::test
