#include "net/transport_carrier.hpp"

#include <algorithm>
#include <utility>

#include "base/overloaded.hpp"
#include "net/descriptor_limit.hpp"
#include "net/steady_now.hpp"
#include "os/process.hpp"

namespace memberlist::net {

namespace {

void set_paused(TransportStream* stream, bool is_paused) {
    if (stream != nullptr) stream->set_paused_by_node(is_paused);
}

}  // namespace

TransportCarrier::TransportCarrier(std::shared_ptr<Transport> transport, const endpoint::StreamLimits& limits,
                                   std::size_t packet_bytes, std::shared_ptr<Mailbox> mailbox,
                                   Telemetry telemetry)
    : transport_(std::move(transport)),
      inbox_(std::make_shared<TransportInbox>(
          TransportInbox::Limits{
              .packet_bytes = std::max(TransportInbox::Limits{}.packet_bytes, 2 * packet_bytes),
              .stream_bytes = limits.held_bytes_max,
              .accepted = limits.accepted_max,
              .largest_packet = packet_bytes},
          std::move(mailbox))),
      log_(std::move(telemetry.log)),
      metrics_(std::move(telemetry.metrics)),
      waiting_(waiting_streams_max(limits, os::descriptors_max())),
      backlog_room_(limits.held_bytes_max / 2) {}

TransportCarrier::~TransportCarrier() { TransportCarrier::close(); }

Result<SocketAddress> TransportCarrier::bind(const SocketAddress& wanted) {
    auto address = transport_->start(wanted, inbox_->port());
    if (!address) return address.error();
    is_started_ = true;
    if (address->port == 0)
        return Error{Errc::bind_failed, "the transport's address " + address->to_string() + " has no port"};
    return address;
}

void TransportCarrier::start() { inbox_->open(*this); }

// Counts the drops now, because the shutdown step that follows publishes the counters for the last
// time.
void TransportCarrier::stop_accepting() {
    inbox_->refuse_streams();
    note_dropped();
}

void TransportCarrier::close() {
    inbox_->close();
    streams_.clear();
    waiting_.clear();
    backlogs_.clear();
    if (std::exchange(is_started_, false)) transport_->stop();
    transport_.reset();  // the transport may hold a handle to this node, which would never be freed
}

// As in UdpSocket::send(), errors that say nothing about the receiver are not reported as refused.
void TransportCarrier::send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
                            Counters& counters) {
    for (const OutboundDatagram& datagram : datagrams) {
        const std::error_code error = transport_->send_packet(datagram.to, datagram.payload);
        if (!error) {
            counters.count<&Stats::datagrams_sent>();
            continue;
        }
        log_.debug("Failed to send a UDP packet to {to}: {error}", {{"to", datagram.to}, {"error", error}});
        if (error == std::errc::no_buffer_space || error == std::errc::message_size) {
            counters.count<&Stats::datagrams_dropped>();
        } else {
            refused.push_back(datagram.to);
        }
    }
}

// --- streams -------------------------------------------------------------------------------------

template <class Call>
void TransportCarrier::with_stream(StreamId id, Call call) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end() && stream->second != nullptr) call(*stream->second);
}

void TransportCarrier::dial(StreamId id, const SocketAddress& to) {
    StreamPort port = inbox_->port_of(id);
    auto stream = transport_->open_stream(to, port);
    if (stream == nullptr) port.closed(std::make_error_code(std::errc::host_unreachable));
    streams_.emplace(id, std::move(stream));
}

void TransportCarrier::write(StreamId id, Bytes data) {
    with_stream(id, [&](TransportStream& stream) { stream.write(std::move(data)); });
}

// Ignores `wanted_for`, because a Transport cannot discard bytes that it was already given.
void TransportCarrier::finish(StreamId id, std::optional<Duration> /*wanted_for*/) {
    with_stream(id, [](TransportStream& stream) { stream.finish(); });
}

void TransportCarrier::abort(StreamId id) { streams_.erase(id); }

// --- what the transport reports ------------------------------------------------------------------

// Go: net.go handlePacket, "handler queue full, dropping message".
bool TransportCarrier::note_dropped() {
    const TransportInbox::Dropped dropped = inbox_->take_dropped();
    if (dropped.total() == 0) return false;
    over_limit_ += dropped.total();
    metrics_.count("memberlist.drops", {"reason", errc_name(Errc::limit_exceeded)}, dropped.total());
    const bool is_warning = drop_warnings_.take(steady_now());
    const LogField counts[] = {{"packets", dropped.packets}, {"streams", dropped.streams}};
    log_.write(is_warning ? LogLevel::warn : LogLevel::debug,
               "the transport's inbox is full, dropped {packets} packets and {streams} streams",
               std::span(counts));
    return true;
}

// Consecutive packets are handled in one step, like a batch from a socket.
void TransportCarrier::on_items(std::deque<TransportInbox::Item> items) {
    const DeferredExceptions deferred(observer().given_executor());
    // Give the node an empty batch of datagrams, so that it publishes its new drop counts.
    if (note_dropped() && items.empty()) observer().on_datagrams({});
    std::vector<TransportInbox::Packet> packets;
    for (TransportInbox::Item& item : items) {
        if (auto* packet = std::get_if<TransportInbox::Packet>(&item)) {
            packets.push_back(std::move(*packet));
            continue;
        }
        flush_datagrams(packets);
        if (!hold_back(item)) report(item);
    }
    flush_datagrams(packets);
}

void TransportCarrier::report(TransportInbox::Item& item) {
    const auto if_open = [&](const TransportInbox::Stream& stream, auto call) {
        if (stream->id && streams_.contains(*stream->id)) call(*stream->id);
    };
    std::visit(Overloaded{
                   [](TransportInbox::Packet&) {},
                   [&](TransportInbox::Accepted& accepted) { on_accepted(accepted); },
                   [&](TransportInbox::Connected& connected) {
                       if_open(connected.stream, [&](StreamId id) { observer().on_connected(id); });
                   },
                   [&](TransportInbox::Data& data) {
                       if_open(data.stream, [&](StreamId id) { on_data(id, data.bytes); });
                   },
                   [&](TransportInbox::Ended& ended) {
                       if_open(ended.stream, [&](StreamId id) { observer().on_end(id); });
                   },
                   [&](TransportInbox::Closed& closed) { on_closed(closed); },
                   [&](TransportInbox::Drop& drop) { observer().on_dropped(drop.peer, drop.why); },
               },
               item);
}

void TransportCarrier::flush_datagrams(std::vector<TransportInbox::Packet>& packets) {
    if (packets.empty()) return;
    std::vector<InboundDatagram> datagrams;
    datagrams.reserve(packets.size());
    for (const auto& packet : packets) datagrams.push_back({packet.from, packet.data});
    observer().on_datagrams(datagrams);
    packets.clear();
}

void TransportCarrier::on_accepted(TransportInbox::Accepted& accepted) {
    const IpAddress from = accepted.from.ip;
    if (has_place(from) && !waiting_.contains(from)) return adopt(accepted);
    const TransportInbox::Stream stream = accepted.stream;
    const auto excess = waiting_.add(from, stream);
    set_paused(accepted.hold.get(), true);
    backlogs_.emplace(stream, Backlog{std::move(accepted)});
    if (excess) end_wait(*excess);
}

// If the item belongs to a stream that waits for a slot, adds it to that stream's backlog and
// returns true. Returns false if the caller must report the item now.
bool TransportCarrier::hold_back(TransportInbox::Item& item) {
    if (backlogs_.empty()) return false;
    const auto found = std::visit(Overloaded{[&](const TransportInbox::Packet&) { return backlogs_.end(); },
                                             [&](const TransportInbox::Drop&) { return backlogs_.end(); },
                                             [&](const auto& about) { return backlogs_.find(about.stream); }},
                                  std::as_const(item));
    if (found == backlogs_.end()) return false;
    const auto* data = std::get_if<TransportInbox::Data>(&item);
    const std::size_t bytes = data == nullptr ? 0 : 2 * sizeof(item) + data->bytes.size();
    if (bytes > backlog_room_) {
        end_wait(found->first);
        return false;
    }
    found->second.items.push_back(std::move(item));
    found->second.bytes += bytes;
    backlog_room_ -= bytes;
    return true;
}

// Hands a waiting stream and its backlog to the endpoint. If there is still no slot, the endpoint
// refuses the stream and counts it.
void TransportCarrier::end_wait(const TransportInbox::Stream& stream) {
    const auto backlog = backlogs_.extract(stream);
    if (!backlog) return;
    backlog_room_ += backlog.mapped().bytes;
    set_paused(backlog.mapped().accepted.hold.get(), false);
    adopt(backlog.mapped().accepted);
    for (TransportInbox::Item& item : backlog.mapped().items) report(item);
}

bool TransportCarrier::resume() {
    std::erase_if(paused_, [&](StreamId id) {
        if (!observer().may_read(id)) return false;
        with_stream(id, [](TransportStream& stream) { set_paused(&stream, false); });
        return true;
    });
    // Limits how long delivering the buffered data of waiting streams can occupy the strand.
    constexpr std::size_t bytes_per_turn = 1024 * 1024;
    const std::size_t enough = backlog_room_ + bytes_per_turn;
    waiting_.admit([&](const IpAddress& from) { return backlog_room_ < enough && has_place(from); },
                   [&](const TransportInbox::Stream& next) { end_wait(next); });
    return !paused_.empty() || !waiting_.empty();
}

void TransportCarrier::adopt(TransportInbox::Accepted& accepted) {
    observer().on_accepted(accepted.from, [&](StreamId adopted) {
        accepted.stream->id = adopted;
        streams_.emplace(adopted, std::move(accepted.hold));
    });
}

void TransportCarrier::on_data(StreamId id, BytesView data) {
    observer().on_data(id, data);
    // Record the stream before pausing it. If the insertion ran out of memory afterwards, the
    // stream would stay paused for ever.
    if (!paused_.insert(id).second) return;
    if (observer().may_read(id)) return void(paused_.erase(id));
    with_stream(id, [](TransportStream& stream) { set_paused(&stream, true); });
}

void TransportCarrier::on_closed(const TransportInbox::Closed& closed) {
    const auto& id = closed.stream->id;
    if (id && streams_.erase(*id) > 0) observer().on_closed(*id, closed.error);
}

}  // namespace memberlist::net
