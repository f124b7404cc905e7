#include "agent/rpc/rpc_server.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include <asio/posix/stream_descriptor.hpp>
#include "agent/system/tcp_listener.hpp"
#include "agent/system/unix_flavors.hpp"
#include "agent/system/worker.hpp"
#include "node_client/accept_loop.hpp"
#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

constexpr std::uint16_t usual_port = 7373;  // The default RPC port of Go's agent.

}  // namespace

struct RpcServer::Listener {
    Listener(RpcServer& server, rpc::Socket bound)
        : socket(std::move(bound)),
          watched(server.io_, socket.descriptor()),
          accepts(watched, [this, &server] { return server.accept(socket); }) {}
    ~Listener() { watched.release(); }

    const rpc::Socket socket;
    asio::posix::stream_descriptor watched;
    tools::AcceptLoop<asio::posix::stream_descriptor, asio::steady_timer> accepts;
};

RpcServer::RpcServer(rpc::Socket listener, std::size_t clients_max) : clients_max_(clients_max) {
    listeners_.push_back(std::make_unique<Listener>(*this, std::move(listener)));
}

Result<std::unique_ptr<RpcServer>> RpcServer::open(const std::string& address, bool has_key,
                                                   std::size_t clients_max) {
    const auto resolved = tools::resolve(address, usual_port);
    if (!resolved) return resolved.error();
    if (!resolved->front().ip.is_loopback() && !has_key)
        return Error{Errc::invalid_argument,
                     "other hosts can reach this address; give it a key with --rpc-auth-file (or rpc_auth in "
                     "Serf's configuration), or use 127.0.0.1"};
    auto listener = listen_on(resolved->front());
    if (!listener) return listener.error();
    try {
        return std::unique_ptr<RpcServer>(new RpcServer(std::move(*listener), clients_max));
    } catch (const std::system_error& error) {
        return Error{Errc::bind_failed, error.code().message()};
    }
}

std::uint16_t RpcServer::port() const { return bound_address(listeners_.front()->socket).port; }

void RpcServer::serve(RpcAgent agent) {
    agent_.emplace(std::move(agent));
    agent_->node.log->watch([this] {
        const std::lock_guard lock(mutex_);
        for (const auto& client : clients_) client->session().on_log_line();
    });
    const IpAddress advertised = agent_->node.list.local_node().address.ip;
    const SocketAddress bound = bound_address(listeners_.front()->socket);
    if (auto ipv6 = listen_on_ipv6_if_needed(bound, advertised, Families::ipv6_only, "--rpc"))
        listeners_.push_back(std::make_unique<Listener>(*this, std::move(*ipv6)));
    thread_ = start_worker([this](const std::stop_token& stop) { run(stop); });
}

// The event loop stops or throws if memory runs out, and may lose a completion handler. So each
// restart resumes all listeners and clients.
void RpcServer::run(const std::stop_token& stop) {
    for (io_.restart(); !stop.stop_requested(); io_.restart()) {
        for (const auto& listener : listeners_) listener->accepts.resume();
        for (const auto& client : Clients(clients_)) client->advance();
        io_.run();
    }
}

RpcServer::~RpcServer() {
    if (agent_) agent_->node.log->watch(nullptr);
    thread_.request_stop();
    io_.stop();
    thread_ = {};
    listeners_.clear();
    Clients clients;
    {
        const std::lock_guard lock(mutex_);
        clients.swap(clients_);
    }
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(500);
    io_.restart();
    for (const auto& client : clients) client->close();
    try {
        for (const auto& client : clients) {
            while (!client->has_sent_all() && io_.run_one_until(deadline) > 0) {
            }
        }
    } catch (...) {
        complain("clients of --rpc miss their last answers");
    }
}

void RpcServer::on_event(const serf::Event& event) {
    const std::lock_guard lock(mutex_);
    for (const auto& client : clients_) client->session().on_event(event);
}

// Uses accept_client(), because with Asio's accept, the processes of event handlers would inherit
// the connection.
bool RpcServer::accept(const rpc::Socket& listener) {
    asio::ip::tcp::socket socket(io_);
    const int client = accept_client(listener.descriptor());
    if (client < 0) return errno == EAGAIN;
    try {
        // v4() also serves for IPv6 clients: no call that we make depends on the address family.
        socket.assign(asio::ip::tcp::v4(), client);
    } catch (const std::exception&) {
        os::close_socket(client);
        return false;
    }
    add(std::move(socket));
    return true;
}

// Disconnects the oldest client that has not identified itself, whatever it is doing, or else the
// oldest idle one, or else the oldest that does not read its events. Returns false if all are busy.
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

void RpcServer::add(asio::ip::tcp::socket socket) {
    const auto disconnected = static_cast<std::size_t>(std::count_if(
        clients_.begin(), clients_.end(), [](const auto& other) { return other->is_disconnected(); }));
    const bool is_full = clients_.size() - disconnected >= clients_max_;
    // Disconnected clients are limited, too, because each keeps a thread until its command has
    // ended.
    const bool is_crowded = is_full || disconnected >= clients_max_;
    const bool was_crowded = std::exchange(is_crowded_, is_crowded);
    if (is_crowded && !was_crowded)
        complain("--rpc has reached its limit of " + std::to_string(clients_max_) +
                 " clients; it disconnects idle ones, or else new ones");
    if (disconnected >= clients_max_ || (is_full && !make_room())) return;
    const auto remove = [this](const RpcConnection& over) {
        const std::lock_guard lock(mutex_);
        std::erase_if(clients_, [&](const auto& other) { return other.get() == &over; });
    };
    const auto client = std::make_shared<RpcConnection>(io_, std::move(socket), *agent_, remove);
    client->advance();
    const std::lock_guard lock(mutex_);
    clients_.push_back(client);
}

}  // namespace memberlist::agent
