#include "node_client/ping_padding.hpp"

#include <algorithm>
#include <array>

#include "frame/packet_writer.hpp"
#include "msgpack/writer.hpp"
#include "node_client/nonces.hpp"
#include "wire/big_endian.hpp"

namespace memberlist::tools {

namespace {

// Adds an entry to the map of an encoded ping.
Bytes with_padding_field(Bytes ping, std::uint16_t bytes) {
    // The map's header follows the type byte. Its low bits hold the number of entries, of which a
    // ping has far fewer than the 15 that fit.
    constexpr std::size_t map_head_at = 1;
    ++ping.at(map_head_at);
    msgpack::Writer writer(ping);
    writer.write(std::string_view("Padding"));
    writer.finish();
    // The value always has msgpack's header with a length of 16 bits. The shortest header would
    // grow with the value, so that some sizes could not be reached.
    constexpr std::uint8_t raw_16 = 0xda;
    ping.push_back(raw_16);
    wire::append_u16(bytes, ping);
    ping.resize(ping.size() + bytes);
    return ping;
}

}  // namespace

Bytes pad_ping(Bytes ping, std::size_t packet_bytes, const frame::FrameConfig& config) {
    const std::size_t wanted = std::min(packet_bytes, padded_packet_bytes_max);
    if (wanted <= ping.size()) return ping;
    Nonces nonces;
    security::MessageCipher cipher(config.keyring, nonces);
    const Bytes least = with_padding_field(ping, 0);
    Bytes packet;
    // If this packet cannot be encrypted, neither can the caller's, who then reports the error.
    const auto written =
        frame::PacketWriter(config, cipher).write(std::array{BytesView(least)}, false, packet);
    if (!written || packet.size() > wanted) return ping;
    return with_padding_field(std::move(ping), static_cast<std::uint16_t>(wanted - packet.size()));
}

}  // namespace memberlist::tools
