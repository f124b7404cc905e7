// WebServer: accepts connections on a socket, TCP or Unix, and answers one request on each.
//
// One thread serves all clients through Boost.Beast. A request that may block has a thread until
// its answer is known. If all places are taken and a client waits, the server disconnects one that
// it has waited for longer than a quarter of a second in total. Followers of streams stay.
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
    std::chrono::milliseconds head{3'000};      ///< Until the request has arrived up to its body.
    std::chrono::milliseconds request{10'000};  ///< Until all of it has arrived.
    std::chrono::milliseconds pause{1'000};     ///< In reading; such pauses may add up to a minute.
    std::chrono::milliseconds linger{1'000};    ///< For what still arrives after the answer.
    std::chrono::milliseconds stall{60'000};    ///< While a client on TCP takes no byte at all.
};

class WebServer {
public:
    using Clock = std::chrono::steady_clock;
    struct Options {
        int clients_max = 1;  ///< How many are served at a time; more wait.
        HttpTimeouts timeouts = {};
        /// Called first for each request, before its body is read. Null: all are answered.
        std::function<std::optional<Refusal>(const HttpRequest&)> check = {};
        /// Also gets the requests that have a fault. May run on several threads at once.
        std::function<HttpResponse(const HttpRequest&)> answer = {};
        /// Whether `answer` needs a thread of its own for this request. Null: it never does.
        std::function<bool(const HttpRequest&)> may_block = {};
        std::function<Clock::time_point()> now = [] { return Clock::now(); };
    };

    // `socket` listens. This and start() throw if the system lacks descriptors or threads.
    WebServer(serf::rpc::Socket socket, Options options);
    // Calls stop(), and waits for the answers that are under way.
    ~WebServer();

    void start();
    // In place of start(), for tests in virtual time: does all that needs no waiting.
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
