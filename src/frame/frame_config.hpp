// FrameConfig: what the outer layers of packets and streams need to know.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "base/spare_buffers.hpp"
#include "memberlist/keyring.hpp"
#include "security/message_cipher.hpp"
#include "wire/compress.hpp"
#include "wire/limits.hpp"

namespace memberlist::frame {

struct FrameConfig {
    /// At most 255 bytes; empty: no label.
    std::string label;
    /// Refuses inbound labels; something in front of us has removed them. `label` still goes into
    /// the associated data.
    bool skip_inbound_label_check = false;
    bool accept_any_label = false;
    wire::Compression compression = wire::Compression::lzw;
    /// Whether to decompress LZ4. Absent: only if `compression` is lz4.
    std::optional<bool> accept_lz4;
    /// Otherwise, the size up to which a stream's message may use LZ4 if a key authenticates it.
    std::size_t sealed_lz4_bytes = 0;
    /// For other algorithms; may be null.
    Decompressor decompressor;
    /// Null: never encrypt.
    std::shared_ptr<const Keyring> keyring;
    /// False: accept plaintext although there are keys.
    bool verify_incoming = true;
    /// False: send plaintext although there are keys.
    bool verify_outgoing = true;
    security::EncryptionVersion encryption = security::EncryptionVersion::plain;
    /// The size of the packets that we fill with gossip; at most PacketBudget::datagram_bytes_max.
    /// What we accept has limits of its own.
    std::size_t packet_bytes_max = 1400;
    wire::Limits limits;
    /// How much of a large stream message one call handles, at least 1: so many bytes are
    /// decompressed, half as many compressed, or four times as many encrypted, decrypted or copied.
    /// With the default, each takes about 1 ms.
    std::size_t slice_bytes = 256 * 1024;
    /// For the forms that a stream message takes on its way.
    SpareBuffers buffers{};

    // Raises the limits on incoming packets, for a transport that is not UDP.
    void accept_packets_of(std::size_t bytes) {
        limits.datagram_bytes = std::max(limits.datagram_bytes, bytes);
        limits.packet_work_bytes = std::max(limits.packet_work_bytes, bytes);
    }
    bool accepts_lz4() const { return accept_lz4.value_or(compression == wire::Compression::lz4); }
    std::size_t compressed_per_slice() const { return slice_bytes / 2 + slice_bytes % 2; }
    std::size_t copied_per_slice() const { return 4 * slice_bytes; }
};

}  // namespace memberlist::frame
