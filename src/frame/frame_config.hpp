// FrameConfig: holds the settings for the layers around the messages of packets and streams: label,
// compression and encryption.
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
    /// Expects no label on inbound traffic, because something in front of us has removed it, and
    /// refuses traffic that has one. `label` still goes into the associated data of the encryption.
    bool skip_inbound_label_check = false;
    bool accept_any_label = false;
    wire::Compression compression = wire::Compression::lzw;
    /// Whether to decompress LZ4. Absent: only if `compression` is lz4.
    std::optional<bool> accept_lz4;
    /// Even if LZ4 is not accepted in general, an encrypted stream message may use it up to this
    /// decompressed size.
    std::size_t sealed_lz4_bytes = 0;
    /// Decompresses algorithms other than LZW and LZ4; may be null.
    Decompressor decompressor;
    /// The encryption keys. If null, we never encrypt.
    std::shared_ptr<const Keyring> keyring;
    /// If false, we accept plaintext although there are keys.
    bool verify_incoming = true;
    /// If false, we send plaintext although there are keys.
    bool verify_outgoing = true;
    security::EncryptionVersion encryption = security::EncryptionVersion::plain;
    /// The size of the packets that we fill with gossip; at most PacketBudget::datagram_bytes_max.
    /// Incoming packets are bounded by `limits` instead.
    std::size_t packet_bytes_max = 1400;
    wire::Limits limits;
    /// How much of a large stream message one call handles, at least 1: so many bytes are
    /// decompressed, half as many compressed, or four times as many encrypted, decrypted or copied.
    /// With the default, each takes about 1 ms.
    std::size_t slice_bytes = 256 * 1024;
    /// Reusable buffers for the intermediate forms of a stream message, such as the compressed one.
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
