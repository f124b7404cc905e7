#include "agent/rpc/rpc_server.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "agent/system/tcp_listener.hpp"
#include "agent/system/unix_flavors.hpp"
#include "agent/system/worker.hpp"
#include "probe/endpoints.hpp"

namespace memberlist::agent {

namespace {

constexpr std::uint16_t usual_port = 7373;  // as in Go

}  // namespace

Result<std::unique_ptr<RpcServer>> RpcServer::open(const std::string& address, bool has_key,
                                                   std::size_t clients_max) {
    asio::io_context io;
    const auto resolved = tools::resolve(io, address, usual_port);
    if (!resolved) return resolved.error();
    if (!resolved->front().ip.is_loopback() && !has_key)
        return Error{Errc::invalid_argument,
                     "other hosts can reach this address; give it a key with --rpc-auth-file (or rpc_auth in "
                     "Serf's configuration), or use 127.0.0.1"};
    auto listener = listen_on(resolved->front());
    if (!listener) return listener.error();
    return std::unique_ptr<RpcServer>(new RpcServer(std::move(*listener), clients_max));
}

std::uint16_t RpcServer::port() const { return bound_address(listener_).port; }

void RpcServer::serve(RpcAgent agent) {
    agent_.emplace(std::move(agent));
    agent_->node.log->watch([this] {
        const std::lock_guard lock(mutex_);
        for (const auto& client : clients_) client->session().on_log_line();
    });
    threads_.push_back(start_worker([this](const std::stop_token& stop) { accept(listener_, stop); }));
    const IpAddress advertised = agent_->node.list.local_node().address.ip;
    auto ipv6 = listen_on_ipv6_if_needed(bound_address(listener_), advertised, Families::ipv6_only, "--rpc");
    if (!ipv6) return;
    ipv6_listener_.emplace(std::move(*ipv6));
    threads_.push_back(start_worker([this](const std::stop_token& stop) { accept(*ipv6_listener_, stop); }));
}

RpcServer::~RpcServer() {
    if (agent_) agent_->node.log->watch(nullptr);
    for (std::jthread& thread : threads_) thread.request_stop();
    listener_.wake();
    if (ipv6_listener_) ipv6_listener_->wake();
    threads_.clear();
    std::vector<std::unique_ptr<RpcConnection>> clients;
    {
        const std::lock_guard lock(mutex_);
        clients.swap(clients_);
    }
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(500);
    for (const auto& client : clients) client->close();
    for (const auto& client : clients) client->finish(deadline);
}

void RpcServer::on_event(const serf::Event& event) {
    const std::lock_guard lock(mutex_);
    for (const auto& client : clients_) client->session().on_event(event);
}

void RpcServer::accept(const rpc::Socket& listener, const std::stop_token& stop) {
    constexpr std::chrono::milliseconds pause{100};
    while (!stop.stop_requested()) {
        rpc::Socket client(accept_client(listener.descriptor()));
        if (client.is_open()) {
            add(std::move(client));
        } else {
            pause_for(stop, pause);  // for example, if too many files are open
        }
    }
}

// Disconnects the oldest client that has not identified itself, whatever it is doing, or else the
// oldest idle one, or else the oldest that does not read its events. Returns false if all are busy.
// With the lock.
bool RpcServer::make_room() {
    const auto disconnect_first = [this](const auto& may_go) {
        const auto found = std::find_if(clients_.begin(), clients_.end(), [&](const auto& client) {
            return !client->is_disconnected() && may_go(client->session());
        });
        if (found != clients_.end()) (*found)->disconnect();
        return found != clients_.end();
    };
    return disconnect_first([](const RpcSession& session) { return !session.is_accepted(); }) ||
           disconnect_first([](const RpcSession& session) { return session.is_idle(); }) ||
           disconnect_first([](const RpcSession& session) { return session.has_stalled(); });
}

void RpcServer::add(rpc::Socket client) {
    const std::lock_guard lock(mutex_);
    std::erase_if(clients_, [](const auto& connection) { return connection->is_over(); });
    const auto disconnected = static_cast<std::size_t>(std::count_if(
        clients_.begin(), clients_.end(), [](const auto& other) { return other->is_disconnected(); }));
    const bool is_full = clients_.size() - disconnected >= clients_max_;
    // Disconnected clients take threads until their commands have ended.
    const bool is_crowded = is_full || disconnected >= clients_max_;
    const bool was_crowded = std::exchange(is_crowded_, is_crowded);
    if (is_crowded && !was_crowded)
        complain("--rpc has reached its limit of " + std::to_string(clients_max_) +
                 " clients; it disconnects idle ones, or else new ones");
    if (disconnected >= clients_max_ || (is_full && !make_room())) return;
    try {
        clients_.push_back(std::make_unique<RpcConnection>(std::move(client), *agent_));
    } catch (const std::system_error& error) {
        complain("cannot start a thread for a client of --rpc: " + std::string(error.what()));
    }
}

}  // namespace memberlist::agent
