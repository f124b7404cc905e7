#include "transports/outbound.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/post.hpp>
#include <string>
#include <utility>

namespace memberlist::transports {

// One of the coroutines that empty a peer's queue. This object updates the counts of writers and
// held bytes, however the coroutine ends.
class Outbound::Writer {
public:
    Writer(std::shared_ptr<Outbound> outbound, const SocketAddress& address)
        : owner(std::move(outbound)), to(address), peer(owner->peers_.at(to)) {
        ++peer.writers;
    }
    ~Writer() {
        if (frame) owner->release(peer, *frame);
        if (--peer.writers == 0) drop_waiting();
        owner->forget_if_idle(to);
    }
    Writer(const Writer&) = delete;
    Writer& operator=(const Writer&) = delete;

    bool take_next() {
        if (peer.waiting.empty() || owner->is_closed_) return false;
        if (frame) owner->release(peer, *frame);
        frame = std::move(peer.waiting.front());
        peer.waiting.pop_front();
        return true;
    }
    void drop_waiting() {
        for (const auto& waiting : peer.waiting) owner->release(peer, *waiting);
        peer.waiting.clear();
    }

    const std::shared_ptr<Outbound> owner;
    const SocketAddress to;
    Peer& peer;
    std::shared_ptr<SharedFrame> frame;  // the frame that is being sent
};

void Outbound::send(const SocketAddress& to, const std::shared_ptr<SharedFrame>& frame) {
    constexpr std::size_t waiting_max = 1'024;
    if (is_closed_) return;
    Peer& peer = peers_[to];
    const std::size_t limit = channel_.limits.held_bytes;
    const std::size_t size = frame->bytes.size();
    const std::size_t added = frame->holders == 0 ? size : 0;
    const bool is_peer_full = peer.held > 0 && peer.held + size > limit / 4;
    if (is_peer_full || held_ + added > limit) {
        forget_if_idle(to);
        return channel_.on_drop(
            to, {Errc::limit_exceeded, "packet not sent: too much waits; see TransportLimits::held_bytes"});
    }
    if (peer.waiting.size() >= waiting_max) {
        return channel_.on_drop(to, {Errc::limit_exceeded, "packet not sent: " + std::to_string(waiting_max) +
                                                               " packets already wait for this peer"});
    }
    peer.waiting.push_back(frame);
    ++frame->holders;
    peer.held += size;
    held_ += added;
    // dskit takes a new connection for each packet, so a single writer could send only one packet
    // per handshake. Use several writers there.
    const std::size_t writers_max = channel_.framing == Framing::dskit ? 4 : 1;
    if (peer.writers < writers_max)
        asio::co_spawn(executor_, write_all(std::make_shared<Writer>(shared_from_this(), to)),
                       asio::detached);
}

std::error_code Outbound::post(const SocketAddress& to, std::shared_ptr<SharedFrame> frame) {
    if (std::cmp_greater(posted_.load(), channel_.limits.held_bytes))
        return std::make_error_code(std::errc::no_buffer_space);
    // If the frame has another owner, its bytes are already counted, and only the posted task adds
    // memory.
    constexpr std::size_t task_bytes = 256;
    const auto size = static_cast<std::int64_t>(frame.use_count() > 1 ? task_bytes : frame->bytes.size());
    asio::post(executor_, [self = shared_from_this(), to, size, kept = std::move(frame)] {
        self->posted_ -= size;
        self->send(to, kept);
    });
    posted_ += size;
    return {};
}

asio::awaitable<void> Outbound::write_all(std::shared_ptr<Writer> writer) {
    Outbound& self = *writer->owner;
    std::error_code error;
    while (!error && writer->take_next()) {
        if (self.channel_.framing == Framing::dskit) {
            error = co_await self.write_alone(writer->to, writer->frame->bytes);
        } else {
            error = co_await self.write_lasting(writer->to, writer->peer, writer->frame->bytes);
        }
    }
    if (error) writer->drop_waiting();
    if (error && !self.is_closed_) {
        self.channel_.report_tls(writer->to, error);
        if (error == std::errc::timed_out)
            self.channel_.on_drop(writer->to,
                                  {Errc::timed_out, "packets not sent, because the peer stalled"});
        if (error == Errc::limit_exceeded)
            self.channel_.on_drop(
                writer->to, {Errc::limit_exceeded,
                             "packets not sent: too many connections; see TransportLimits::connections"});
        if (error == std::errc::too_many_files_open)
            self.channel_.on_drop(writer->to,
                                  {Errc::limit_exceeded, "packets not sent: too many connections"});
    }
    // Destroy the writer now, so that send() starts another writer for the next packet.
    const std::shared_ptr<Outbound> owner = std::exchange(writer, nullptr)->owner;
    if (owner->is_closing_ && owner->is_idle()) owner->close();
}

asio::awaitable<std::error_code> Outbound::write_alone(SocketAddress to, BytesView frame) {
    const auto link = new_link();
    link->ask_for_ticket();
    std::error_code error = co_await link->dial(to, channel_.tls, channel_.source);
    if (!error) link->send_with_end();
    if (!error) error = co_await link->write(frame);
    if (!error) link->end_writing();
    if (error || !channel_.tls) co_return error;
    // Go's server sends a session ticket. If we closed with that unread, the reset could make it
    // lose the packet.
    error = co_await link->drain();
    if (error != Errc::stream_closed) co_return error;
    link->keep_session(*channel_.tls, to);
    co_return std::error_code();
}

asio::awaitable<std::error_code> Outbound::write_lasting(SocketAddress to, Peer& peer, BytesView frame) {
    constexpr std::chrono::hours idle_max{1};
    std::shared_ptr<Link> link = peer.lasting;
    if (!link || link->is_closed()) {
        link = new_link();
        std::error_code refused = co_await link->dial(to, channel_.tls, channel_.source);
        if (!refused) refused = link->limit_unacknowledged(channel_.limits.timeout);
        if (refused) co_return refused;
        asio::co_spawn(executor_, await_end(shared_from_this(), to, link), asio::detached);
        peer.lasting = link;
    }
    link->expire_after(channel_.limits.timeout);
    const std::error_code error = co_await link->write(frame);
    error ? link->close() : link->expire_after(idle_max);
    co_return error;
}

// Watches a lasting connection, on which the peer sends nothing, for its end. The next packet then
// dials anew. Alertmanager's own transport would first lose a packet.
asio::awaitable<void> Outbound::await_end(std::shared_ptr<Outbound> self, SocketAddress to,
                                          std::shared_ptr<Link> link) {
    const std::error_code error = co_await link->drain();
    link->close();
    self->forget_if_idle(to);
    if (self->is_closed_) co_return;
    self->channel_.report_tls(to, error);
    if (error == std::errc::timed_out && error.category() == std::system_category())
        self->channel_.on_drop(to, {Errc::timed_out, "packets lost, because the peer acknowledges none"});
}

// Creates a connection. If too many are open, closes the oldest to make room. The oldest either is
// kept open between packets, or has stalled.
std::shared_ptr<Link> Outbound::new_link() {
    std::erase_if(links_, [](const std::weak_ptr<Link>& any) { return any.expired(); });
    if (links_.size() >= channel_.limits.connections) {
        links_.front().lock()->close(Errc::limit_exceeded);
        links_.pop_front();
    }
    auto link = std::make_shared<Link>(executor_);
    links_.push_back(link);
    link->expire_after(channel_.limits.timeout);
    return link;
}

void Outbound::release(Peer& peer, SharedFrame& frame) {
    peer.held -= frame.bytes.size();
    if (--frame.holders == 0) held_ -= frame.bytes.size();
}

void Outbound::forget_if_idle(const SocketAddress& address) {
    const auto found = peers_.find(address);
    if (found == peers_.end() || found->second.writers > 0 || found->second.held > 0) return;
    if (!found->second.lasting || found->second.lasting->is_closed()) peers_.erase(found);
}

void Outbound::close() {
    is_closed_ = true;
    last_call_.cancel();
    for (const auto& any : links_) {
        if (const auto link = any.lock()) link->close();
    }
}

void Outbound::close_within(Duration time) {
    if (is_idle()) return close();
    is_closing_ = true;
    try {
        last_call_.expires_after(time);
        last_call_.async_wait([self = shared_from_this()](std::error_code) { self->close(); });
    } catch (const std::bad_alloc&) {
        close();
    }
}

}  // namespace memberlist::transports
