#include "net/socket_carrier.hpp"

#include <utility>

#include "base/reserve_room.hpp"
#include "net/steady_now.hpp"
#include "wire/message.hpp"

namespace memberlist::net {

namespace {

constexpr std::size_t read_buffer_bytes = 64 * 1024;
constexpr Duration linger_time = std::chrono::seconds(2);

// Whether the peer has sent a message that it may already regard as delivered. That is not so for a
// push/pull, whose sender waits for our answer.
bool has_sent_message(const Socket& socket) {
    const auto type = os::peek_byte(socket.handle());
    return type && *type != static_cast<std::uint8_t>(wire::MessageType::push_pull);
}

}  // namespace

SocketCarrier::SocketCarrier(Strand strand, BoundSockets sockets, std::size_t waiting_max,
                             std::size_t lingering_max, const Logger& log)
    : strand_(std::move(strand)),
      udp_(std::make_shared<UdpSocket>(std::move(sockets.udp), *this, log)),
      acceptor_(std::make_shared<Listener>(strand_, std::move(sockets.listening), *this, log)),
      read_buffer_(std::make_unique_for_overwrite<std::uint8_t[]>(read_buffer_bytes)),
      waiting_(waiting_max),
      lingering_(strand_, lingering_max, linger_time) {}

void SocketCarrier::start() {
    udp_->start();
    acceptor_->start();
}

void SocketCarrier::send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
                         Counters& counters) {
    udp_->send(datagrams, refused, counters);
}

void SocketCarrier::stop_accepting() { acceptor_->close(); }

void SocketCarrier::close() {
    udp_->close();
    waiting_.clear();
    undecided_.clear();
    lingering_.close_all();
    for (const auto& stream : std::exchange(streams_, {})) stream.second->abort();
}

// --- streams -------------------------------------------------------------------------------------

StreamConnection& SocketCarrier::add_stream(StreamId id, Socket socket) {
    const std::span buffer(read_buffer_.get(), read_buffer_bytes);
    auto stream =
        std::make_shared<StreamConnection>(id, strand_, std::move(socket), buffer, lingering_, *this);
    return *(streams_[id] = std::move(stream));
}

template <class Call>
void SocketCarrier::with_stream(StreamId id, Call call) {
    if (const auto stream = streams_.find(id); stream != streams_.end()) call(*stream->second);
}

void SocketCarrier::dial(StreamId id, const SocketAddress& to) { add_stream(id, Socket()).dial(to); }

void SocketCarrier::write(StreamId id, Bytes data) {
    with_stream(id, [&](auto& stream) { stream.write(std::move(data)); });
}

void SocketCarrier::finish(StreamId id, std::optional<Duration> wanted_for) {
    with_stream(id, [&](auto& stream) { stream.finish(wanted_for); });
}

void SocketCarrier::abort(StreamId id) {
    if (is_adopting_) with_stream(id, [](auto& stream) { stream.reset(); });
    with_stream(id, [](auto& stream) { stream.abort(); });
    streams_.erase(id);
}

// --- what the sockets report ---------------------------------------------------------------------

void SocketCarrier::on_datagrams(std::span<const InboundDatagram> datagrams) {
    observer().on_datagrams(datagrams);
}

void SocketCarrier::on_accepted(Socket socket, const SocketAddress& from) {
    using endpoint::Admission;
    const Admission admission = observer().admission(from.ip);
    const bool waits = admission == Admission::busy || waiting_.contains(from.ip) ||
                       (admission == Admission::full && has_sent_message(socket));
    Newcomer newcomer{std::move(socket), from};
    if (waits) {
        if (auto excess = waiting_.add(from.ip, std::move(newcomer))) adopt(*excess);
        return;
    }
    // Members that join at once may all connect before any of them speaks, and then look like a
    // flood of idle connections. So we hesitate before we refuse one. Further connections stay in
    // the system's backlog meanwhile, where a real flood costs no descriptors.
    const bool hesitates =
        admission == Admission::full && (!undecided_.empty() || hesitations_.take(steady_now()));
    if (hesitates) return undecided_.push_back(std::move(newcomer));
    adopt(newcomer);
}

// Returns false if we still hesitate over a stream.
bool SocketCarrier::decide_again() {
    for (Newcomer& newcomer : std::exchange(undecided_, {}))
        on_accepted(std::move(newcomer.socket), newcomer.from);
    return undecided_.empty();
}

void SocketCarrier::adopt(Newcomer& newcomer) {
    is_adopting_ = true;
    const auto id = observer().on_accepted(
        newcomer.from, [&](StreamId adopted) { add_stream(adopted, std::move(newcomer.socket)); });
    is_adopting_ = false;
    if (id) return with_stream(*id, [](auto& stream) { stream.start_accepted(); });
    if (!has_place(newcomer.from.ip)) newcomer.socket.close_with_reset();
}

bool SocketCarrier::may_read(StreamId id) {
    reserve_room(paused_);
    if (observer().may_read(id)) return true;
    paused_.push_back(id);
    return false;
}

bool SocketCarrier::resume() {
    for (std::size_t i = 0; i < paused_.size();) {
        const StreamId id = paused_[i++];
        if (!observer().may_read(id)) continue;
        paused_[--i] = paused_.back();
        paused_.pop_back();
        with_stream(id, [](auto& stream) { stream.wait_for_data(); });
    }
    waiting_.admit([&](const IpAddress& from) { return has_place(from); },
                   [&](Newcomer& next) { adopt(next); });
    return !decide_again() || !paused_.empty() || !waiting_.empty();
}

void SocketCarrier::on_connected(StreamId id) { observer().on_connected(id); }
void SocketCarrier::on_data(StreamId id, BytesView data) { observer().on_data(id, data); }
void SocketCarrier::on_end(StreamId id) { observer().on_end(id); }

void SocketCarrier::on_closed(StreamId id, std::error_code error) {
    streams_.erase(id);
    observer().on_closed(id, error);
}

}  // namespace memberlist::net
