#include "debug/framed_receiver.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "debug/receiver.hpp"
#include "dissect/stream_extent.hpp"
#include "dissect/stream_splitter.hpp"
#include "transports/framing.hpp"

namespace memberlist::tools {

Result<std::shared_ptr<FramedReceiver>> FramedReceiver::open(asio::io_context& io,
                                                             const SocketAddress& address,
                                                             transports::Channel channel) {
    auto receiver = std::make_shared<FramedReceiver>(channel.framing);
    const auto on_packet = [self = receiver.get()](const SocketAddress& from, BytesView packet) {
        auto framed = transports::packet_frame(self->framing_, from, packet);
        if (framed) self->deliver(from, std::move(*framed));
    };
    const auto on_stream = [self = receiver.get(), &io](const SocketAddress& from,
                                                        std::shared_ptr<transports::Link> link, Bytes first) {
        if (self->streams_ < Receiver::connections_max)
            asio::co_spawn(io, read_stream(self->shared_from_this(), from, std::move(link), std::move(first)),
                           asio::detached);
    };
    auto inbound =
        transports::Inbound::open(io.get_executor(), address, std::move(channel), {on_packet, on_stream});
    if (!inbound) return inbound.error();
    receiver->inbound_ = std::move(*inbound);
    return receiver;
}

asio::awaitable<void> FramedReceiver::read_stream(std::shared_ptr<FramedReceiver> self, SocketAddress from,
                                                  std::shared_ptr<transports::Link> link, Bytes bytes) {
    const wire::Limits limits;
    StreamExtent extent(limits);
    std::size_t counted = 0;
    ++self->streams_;
    for (std::error_code error; !error;) {
        self->stream_bytes_ += bytes.size() - std::exchange(counted, bytes.size());
        const auto size = extent.measure(bytes);
        if (!size || size->has_value() || self->stream_bytes_ > Receiver::buffered_bytes_max) break;
        link->expire_after(Receiver::silence_max);
        error = co_await link->read(bytes);
    }
    --self->streams_;
    self->stream_bytes_ -= counted;
    const BytesView opening = transports::stream_opening(self->framing_);
    bytes.insert(bytes.begin(), opening.begin(), opening.end());
    self->deliver(from, std::move(bytes));
}

void FramedReceiver::deliver(const SocketAddress& from, Bytes bytes) const {
    split_stream({Carrier::tcp, from, address(), std::chrono::system_clock::now(), std::move(bytes), {}},
                 on_arrival_);
}

}  // namespace memberlist::tools
