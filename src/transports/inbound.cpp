#include "transports/inbound.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "transports/framing.hpp"

namespace memberlist::transports {

namespace {

bool is_same_source(const IpAddress& a, const IpAddress& b) {
    constexpr std::size_t network_bytes = 8;
    if (a.is_v4() || b.is_v4()) return a == b;
    return std::ranges::equal(a.mapped_bytes().first(network_bytes), b.mapped_bytes().first(network_bytes));
}

SocketAddress sender_of(const Frame& frame, SocketAddress peer) {
    const auto claimed = HostPort::parse(frame.from);
    if (claimed && claimed->port) peer.port = *claimed->port;
    return peer;
}

}  // namespace

// A connection's entry in the list, for as long as it is served.
class Inbound::Place {
public:
    Place(std::shared_ptr<Inbound> owner, Connection connection)
        : owner_(std::move(owner)),
          entry_(owner_->connections_.insert(owner_->connections_.end(), std::move(connection))) {}
    ~Place() {
        owner_->held_ -= entry_->held;
        owner_->connections_.erase(entry_);
    }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    Inbound& owner() const { return *owner_; }
    Connection& connection() const { return *entry_; }

private:
    const std::shared_ptr<Inbound> owner_;
    const Connections::iterator entry_;
};

Result<std::shared_ptr<Inbound>> Inbound::open(const asio::any_io_executor& executor, const SocketAddress& at,
                                               Channel channel, Handlers handlers) {
    if (channel.tls && !TlsContexts::of(*channel.tls).has_certificate())
        return Error{Errc::invalid_argument, "accepting TLS connections needs a certificate and its key"};
    auto inbound = std::make_shared<Inbound>(executor, std::move(channel), std::move(handlers));
    if (const std::error_code error = inbound->listen(at))
        return Error{Errc::bind_failed, "cannot listen on TCP " + at.to_string() + ": " + error.message()};
    inbound->wait();
    return inbound;
}

Inbound::Inbound(const asio::any_io_executor& executor, Channel channel, Handlers handlers)
    : listening_(executor), channel_(std::move(channel)), handlers_(std::move(handlers)) {}

std::error_code Inbound::listen(const SocketAddress& at) {
    const NoForks no_forks;
    const auto endpoint = endpoint_of(at);
    const int family = endpoint.protocol().family();
    const os::Socket socket = os::open_socket(family, SOCK_STREAM);
    if (socket == os::no_socket) return os::last_socket_error();
    os::OwnedSocket owned(socket);
    std::error_code error = os::prepare_for_listening(socket);
    if (!error && !at.ip.is_v4()) error = os::set_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (!error && channel_.framing == Framing::dskit) os::accept_with_first_bytes(socket);
    if (!error) error = os::bind_socket(socket, endpoint.data(), endpoint.size());
    if (!error) error = os::start_listening(socket);
    if (!error) listening_.assign({family, 0}, socket, error);
    if (error) return error;
    closed_in_children_.set(owned.release());
    address_ = address_of(endpoint_of(os::local_address(socket)));
    listening_.non_blocking(true, error);
    return error;
}

void Inbound::close() {
    {
        const NoForks no_forks;
        closed_in_children_.reset();
        std::error_code ignored;
        listening_.close(ignored);
    }
    pause_.cancel();
    for (Connection& connection : connections_) connection.link->close();
}

void Inbound::wait() {
    if (!listening_.is_open()) return;
    listening_.async_wait(asio::socket_base::wait_read,
                          waiting_.completed_by(std::bind_front(&Inbound::on_ready, shared_from_this())));
}

// Accepts one connection. Starts the next wait before serving it, because a std::bad_alloc may
// interrupt the rest. After an error, pauses first: without descriptors or memory, accepting the
// waiting connection would fail again at once.
void Inbound::on_ready(std::error_code error) {
    if (!listening_.is_open()) return;
    std::shared_ptr<Link> link;
    SocketAddress peer;
    try {
        link = std::make_shared<Link>(listening_.get_executor());
        if (!error) error = link->accept(listening_.native_handle(), peer);
    } catch (const std::bad_alloc&) {
        error = std::make_error_code(std::errc::not_enough_memory);
    }
    if (error && error != std::errc::operation_would_block) {
        pause_.expires_after(std::chrono::milliseconds(100));
        pause_.async_wait(
            waiting_.completed_by([self = shared_from_this()](const std::error_code&) { self->wait(); }));
        return channel_.on_drop(address_, {Errc::limit_exceeded, "cannot accept: " + error.message()});
    }
    wait();
    if (!error) admit(link, peer);
}

void Inbound::admit(const std::shared_ptr<Link>& link, const SocketAddress& peer) {
    make_room(peer);
    link->expire_after(channel_.limits.timeout);
    auto place = std::make_shared<Place>(shared_from_this(), Connection{.link = link, .peer = peer});
    asio::co_spawn(listening_.get_executor(), serve(std::move(place)), asio::detached);
}

// Closes an older connection if a limit on connections is reached. The new connection is always
// admitted, because it may be a join, whereas a member whose connection is closed simply dials
// again.
void Inbound::make_room(const SocketAddress& peer) {
    const auto is_open = [](const Connection& any) { return !any.link->is_closed(); };
    const auto is_sibling = [&](const Connection& any) {
        return is_open(any) &&
               (any.has_delivered ? any.peer.ip == peer.ip : is_same_source(any.peer.ip, peer.ip));
    };
    const auto reaches = [&](std::size_t limit, const auto& counts) {
        return connections_.size() >= limit &&
               static_cast<std::size_t>(std::ranges::count_if(connections_, counts)) >= limit;
    };
    const bool is_source_full = reaches(channel_.limits.connections_per_source, is_sibling);
    if (!is_source_full && !reaches(channel_.limits.connections, is_open)) return;
    const char* const limit = is_source_full ? "connections_per_source" : "connections";
    const auto counts = [&](const Connection& any) {
        return is_source_full ? is_sibling(any) : is_open(any);
    };
    const auto silent = std::ranges::find_if(
        connections_, [&](const Connection& any) { return !any.has_delivered && counts(any); });
    evict(silent != connections_.end() ? *silent : *std::ranges::find_if(connections_, counts), limit);
}

void Inbound::evict(Connection& connection, const char* limit) {
    connection.link->close();
    held_ -= std::exchange(connection.held, 0);
    channel_.on_drop(connection.peer,
                     {Errc::limit_exceeded, std::string("connection closed at TransportLimits::") + limit});
}

void Inbound::hold(Connection& connection, std::size_t bytes) {
    held_ += bytes - std::exchange(connection.held, bytes);
    while (held_ > channel_.limits.held_bytes)
        evict(*std::ranges::max_element(connections_, {}, &Connection::held), "held_bytes");
}

asio::awaitable<void> Inbound::serve(std::shared_ptr<Place> place) {
    Inbound& self = place->owner();
    Connection& connection = place->connection();
    std::error_code error;
    if (self.channel_.tls) error = co_await connection.link->accept_tls(self.channel_.tls);
    for (Bytes bytes; !error;) {
        error = co_await connection.link->read(bytes);
        const bool has_ended = error == Errc::stream_closed && !bytes.empty();
        if ((!error || has_ended) && !self.take_frames(connection, bytes, has_ended)) co_return;
    }
    if (!self.listening_.is_open()) co_return;
    self.channel_.report_tls(connection.peer, error);
    if (error == std::errc::timed_out)
        self.channel_.on_drop(connection.peer, {Errc::timed_out, "connection closed, because it stalled"});
}

// Handles the complete frames in `bytes`. Returns whether to go on reading the connection.
bool Inbound::take_frames(Connection& connection, Bytes& bytes, bool has_ended) {
    const bool was_idle = connection.has_delivered && connection.held == 0;
    std::size_t taken = 0;
    while (taken < bytes.size() && !connection.link->is_closed()) {
        const BytesView rest = BytesView(bytes).subspan(taken);
        const auto found = read_frame(channel_.framing, rest, has_ended, channel_.packet_bytes_max);
        if (!found) channel_.on_drop(connection.peer, found.error());
        if (!found) return false;
        const std::optional<Frame>& frame = *found;
        if (!frame) break;
        if (frame->is_stream) {
            connection.link->never_expire();
            handlers_.on_stream(connection.peer, connection.link, to_bytes(rest.subspan(frame->size)));
            return false;
        }
        handlers_.on_packet(sender_of(*frame, connection.peer), frame->packet);
        taken += frame->size;
    }
    if (has_ended || connection.link->is_closed()) return false;
    if (taken > 0) {
        bytes = to_bytes(BytesView(bytes).subspan(taken));
        if (!std::exchange(connection.has_delivered, true)) connection.link->keep_alive();
    }
    if (bytes.empty() && !was_idle) connection.link->never_expire();
    if (!bytes.empty() && (taken > 0 || was_idle)) connection.link->expire_after(channel_.limits.timeout);
    hold(connection, bytes.size());
    return true;
}

}  // namespace memberlist::transports
