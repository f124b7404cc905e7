// RpcServer: Serf's RPC on TCP, for the `serf` command and other clients of Serf's agents. Not
// encrypted.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agent/rpc/rpc_connection.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

class RpcServer {
public:
    static constexpr std::size_t usual_clients_max = 1'024;

    // Listens on `address`, HOST:PORT. Clients wait until serve() is called.
    // Errors:
    // - `resolve_failed`, `bind_failed`.
    // - `invalid_argument`: other hosts can reach the address, and there is no key.
    static Result<std::unique_ptr<RpcServer>> open(const std::string& address, bool has_key,
                                                   std::size_t clients_max = usual_clients_max);
    // Disconnects all clients. Stop the node first, so that no command blocks. Allows half a second
    // to send the last answers.
    ~RpcServer();
    RpcServer(const RpcServer&) = delete;
    RpcServer& operator=(const RpcServer&) = delete;

    // Starts serving clients; call it once. If the node advertises IPv6, a server at 0.0.0.0 now
    // listens on IPv6, too.
    void serve(RpcAgent agent);
    std::uint16_t port() const;
    // Passes the event to the clients that follow events. May be called from any thread.
    void on_event(const serf::Event& event);

private:
    struct Listener;
    using Clients = std::vector<std::shared_ptr<RpcConnection>>;

    RpcServer(rpc::Socket listener, std::size_t clients_max);
    void run(const std::stop_token& stop);
    bool accept(const rpc::Socket& listener);
    void add(asio::ip::tcp::socket socket);
    bool make_room();

    const std::size_t clients_max_;
    std::optional<RpcAgent> agent_;
    asio::io_context io_{1};
    // IPv6 may need a second listener, because the first is bound before the node chooses its
    // address.
    std::vector<std::unique_ptr<Listener>> listeners_;
    std::mutex mutex_;  // held by the loop to change `clients_`, and by other threads to read it
    Clients clients_;
    // Whether the limit on clients was reached when the latest client connected.
    bool is_crowded_ = false;
    std::jthread thread_;
};

}  // namespace memberlist::agent
