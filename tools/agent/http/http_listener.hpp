// HttpListener: accepts connections on a socket, and answers one request on each. Starts threads
// as it needs them. If it may start no more and a client is waiting, it disconnects slow clients.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <thread>
#include <vector>

#include "agent/http/http_connection.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

class Routes;

class HttpListener {
public:
    // `socket` listens. `threads`: how many clients are served at a time; more wait. `routes`
    // outlives this object.
    HttpListener(serf::rpc::Socket socket, std::size_t threads, Routes& routes, HttpPatience patience = {});
    // Ends all streams, and completes the answers that are under way.
    ~HttpListener();
    HttpListener(const HttpListener&) = delete;
    HttpListener& operator=(const HttpListener&) = delete;

private:
    void add_thread();
    void take_thread();
    void serve(const std::stop_token& stop);
    bool needs_thread() const;

    const serf::rpc::Socket socket_;
    Routes& routes_;
    const HttpPatience patience_;
    std::atomic<int> free_threads_{0};
    std::mutex mutex_;             // guards the members below
    std::size_t threads_max_;      // 0 once this object is being destroyed
    bool has_complained_ = false;  // that a thread could not be started
    std::vector<std::jthread> threads_;
};

}  // namespace memberlist::agent
