#include "agent/http/http_listener.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <exception>
#include <memory>
#include <utility>

#include "agent/http/routes.hpp"
#include "agent/http/socket_channel.hpp"
#include "agent/system/worker.hpp"

namespace memberlist::agent {

HttpListener::HttpListener(serf::rpc::Socket socket, std::size_t threads, Routes& routes,
                           HttpPatience patience)
    : socket_(std::move(socket)), routes_(routes), patience_(patience), threads_max_(threads) {
    const std::lock_guard lock(mutex_);
    add_thread();
}

HttpListener::~HttpListener() {
    {
        const std::lock_guard lock(mutex_);
        threads_max_ = 0;
    }
    routes_.end_streams();
    for (std::jthread& thread : threads_) thread.request_stop();
    socket_.wake();
    for (std::jthread& thread : threads_) thread.join();
}

// With the lock.
void HttpListener::add_thread() {
    if (threads_.size() >= threads_max_) return;
    try {
        threads_.reserve(threads_max_);  // so that push_back() cannot fail with a new thread
        threads_.push_back(start_worker([this](const std::stop_token& stop) { serve(stop); }));
        ++free_threads_;
    } catch (const std::exception& error) {
        if (std::exchange(has_complained_, true)) return;
        complain("only " + std::to_string(threads_.size()) +
                 " threads could be started for HTTP: " + std::string(error.what()));
    }
}

// Marks the calling thread as busy. If it is the last free one, starts another first.
void HttpListener::take_thread() {
    const std::lock_guard lock(mutex_);
    if (free_threads_ == 1) add_thread();
    --free_threads_;
}

void HttpListener::serve(const std::stop_token& stop) {
    constexpr std::chrono::milliseconds pause{100};
    while (!stop.stop_requested()) {
        serf::rpc::Socket socket(::accept4(socket_.descriptor(), nullptr, nullptr, SOCK_CLOEXEC));
        if (!socket.is_open()) {
            pause_for(stop, pause);  // for example, if too many files are open
            continue;
        }
        take_thread();
        const std::shared_ptr<void> busy(nullptr, [this](void*) { ++free_threads_; });
        SocketChannel client(std::move(socket));
        HttpConnection connection(client, stop, patience_, [this] { return needs_thread(); });
        routes_.answer(connection);
        connection.finish();
    }
}

// Whether clients wait for a thread.
bool HttpListener::needs_thread() const {
    pollfd queue{.fd = socket_.descriptor(), .events = POLLIN, .revents = 0};
    // Other bits are set, too, while this object is being destroyed.
    return free_threads_ == 0 && ::poll(&queue, 1, 0) > 0 && queue.revents == POLLIN;
}

}  // namespace memberlist::agent
