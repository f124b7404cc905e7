// RpcConnection: one client of the RPC: its socket, and the threads that read and write.
#pragma once

#include <atomic>
#include <memory>
#include <thread>

#include "agent/rpc/rpc_session.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

class RpcConnection {
public:
    // `agent` outlives this object.
    RpcConnection(rpc::Socket socket, RpcAgent& agent);
    // Disconnects the client, and waits for its command.
    ~RpcConnection();
    RpcConnection(const RpcConnection&) = delete;
    RpcConnection& operator=(const RpcConnection&) = delete;

    // Accepts no more requests.
    void close() { output_->close(); }
    // Call after close(). Waits until all queued messages are sent, or until `deadline`.
    void finish(std::chrono::steady_clock::time_point deadline) { output_->finish(deadline); }
    // Disconnects the client. Does not wait for its command.
    void disconnect();
    bool is_disconnected() const { return is_disconnected_; }
    // Whether the client has gone. Then the destructor does not wait.
    bool is_over() const { return running_threads_ == 0; }
    RpcSession& session() { return session_; }

private:
    void read();
    void write();
    void end_thread();
    void set_options() const;
    void send_all();

    // All streams and queries of a client share one queue, so mostly its bytes limit it.
    static constexpr std::size_t queued_records_max = 16'384;

    rpc::Socket socket_;
    const std::shared_ptr<ClientOutput> output_ =
        std::make_shared<ClientOutput>(ClientOutput::usual_patience, queued_records_max);
    RpcSession session_;
    std::mutex mutex_;  // held to end a thread, and to close the socket or wake it then
    std::atomic<int> running_threads_{2};
    std::atomic<bool> is_disconnected_{false};
    std::jthread reader_;
    std::jthread writer_;
};

}  // namespace memberlist::agent
