#include "net/datagram_batch.hpp"

#include <algorithm>

namespace memberlist::net {

namespace {

// Larger than any UDP payload, as in Go, so no datagram is truncated.
constexpr std::size_t datagram_bytes_max = 65'536;

bool is_nothing_there(const std::error_code& error) {
    return error == std::errc::operation_would_block || error == std::errc::resource_unavailable_try_again;
}

}  // namespace

ReceiveBatch::ReceiveBatch()
    : bytes_(std::make_unique_for_overwrite<std::uint8_t[]>(datagrams_max * datagram_bytes_max)) {
    received_.reserve(datagrams_max);
    for (std::size_t i = 0; i < datagrams_max; ++i) places_[i].bytes = bytes_.get() + i * datagram_bytes_max;
}

std::span<const InboundDatagram> ReceiveBatch::receive(os::Socket socket, std::error_code& error) {
    received_.clear();
    const std::size_t count = os::receive_datagrams(socket, places_, datagram_bytes_max, error);
    if (error && is_nothing_there(error)) error.clear();
    for (const os::Datagram& datagram : std::span(places_).first(count))
        received_.push_back({os::from_raw(datagram.peer), {datagram.bytes, datagram.size}});
    return received_;
}

SendResult send_batch(os::Socket socket, int family, std::span<const OutboundDatagram> datagrams) {
    std::array<os::Datagram, ReceiveBatch::datagrams_max> batch;
    std::size_t count = 0;
    for (; count < std::min(datagrams.size(), batch.size()); ++count) {
        const auto to = os::to_raw(datagrams[count].to, family);
        if (!to) break;
        const BytesView payload = datagrams[count].payload;
        batch[count] = {to->storage, to->size, const_cast<std::uint8_t*>(payload.data()), payload.size()};
    }
    if (count == 0) return {0, std::make_error_code(std::errc::address_family_not_supported)};
    SendResult result;
    result.sent = os::send_datagrams(socket, std::span(batch).first(count), result.error);
    return result;
}

}  // namespace memberlist::net
