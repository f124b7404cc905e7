// WebServer: accepts connections on a socket, TCP or Unix, and answers one request on each.
//
// One thread serves all clients through Boost.Beast. A request that may block has a thread until
// its answer is known. If all client slots are taken and a new client waits, the server disconnects
// a slow client: one that has kept the server waiting for more than a quarter of a second in total.
// Followers of streams are never disconnected for this reason.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <thread>

#include "agent/http/http_message.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

// How long we wait for a client.
struct HttpTimeouts {
    std::chrono::milliseconds head{3'000};      ///< For the request line and the headers to arrive.
    std::chrono::milliseconds request{10'000};  ///< For the whole request to arrive.
    /// One pause of a client that is reading its answer. Such pauses may add up to a minute.
    std::chrono::milliseconds pause{1'000};
    /// For input that still arrives after the answer was sent.
    std::chrono::milliseconds linger{1'000};
    std::chrono::milliseconds stall{60'000};  ///< For a TCP client that accepts no data at all.
};

class WebServer {
public:
    using Clock = std::chrono::steady_clock;
    struct Options {
        int clients_max = 1;  ///< How many clients are served at a time; the others wait.
        HttpTimeouts timeouts = {};
        /// Decides whether to refuse a request, before its body is read. If null, no request is
        /// refused.
        std::function<std::optional<Refusal>(const HttpRequest&)> check = {};
        /// Returns the response to a request, also if HttpRequest::fault is set. May run on several
        /// threads at once.
        std::function<HttpResponse(const HttpRequest&)> answer = {};
        /// Whether `answer` needs a thread of its own for this request. If null, no request gets
        /// its own thread.
        std::function<bool(const HttpRequest&)> may_block = {};
        std::function<Clock::time_point()> now = [] { return Clock::now(); };
    };

    // `socket` must be listening. The constructor and start() throw if the system lacks descriptors
    // or threads.
    WebServer(serf::rpc::Socket socket, Options options);
    // Calls stop(), and waits for the answers that are under way.
    ~WebServer();

    void start();
    // Does all work that is ready, without waiting. Tests in virtual time call this instead of
    // start().
    void poll();
    // Tells the server that a stream may have new messages. Thread-safe.
    void wake();
    // Accepts no more clients, and ends all streams. From now on, a client has a second to read its
    // answer, and a quarter of a second for anything else. Thread-safe.
    void stop();

private:
    class Loop;
    const std::unique_ptr<Loop> loop_;
    std::jthread thread_;
};

}  // namespace memberlist::agent
