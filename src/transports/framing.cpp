#include "transports/framing.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <protozero/exception.hpp>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <string>

#include "transports/tls_use.hpp"

namespace memberlist::transports {

namespace {

using FoundFrame = Result<std::optional<Frame>>;
using Digest = std::array<std::uint8_t, 16>;

constexpr std::uint8_t dskit_packet = 1;
constexpr std::array<std::uint8_t, 1> dskit_opening{2};

constexpr std::size_t length_bytes = 4;
constexpr std::string_view alertmanager_version = "v0.1.0";
constexpr std::string_view alertmanager_opening{"\x08\0\0\0\x0a\x06v0.1.0", 12};
constexpr std::size_t other_fields_bytes_max = 512;
constexpr protozero::pbf_tag_type version_field = 1;
constexpr protozero::pbf_tag_type kind_field = 2;
constexpr protozero::pbf_tag_type from_field = 3;
constexpr protozero::pbf_tag_type packet_field = 4;

Result<Digest> md5_of(BytesView bytes) {
    // Fetch the MD5 algorithm only once, because that takes longer than hashing a packet. It is
    // never freed, which keeps it usable after OpenSSL's cleanup.
    static const EVP_MD* const md5 = [] {
        const TlsUse use;
        // The sum protects nothing, so it may come from outside the FIPS provider (property(7)).
        return use ? EVP_MD_fetch(nullptr, "MD5", "-fips") : nullptr;
    }();
    Digest digest{};
    if (md5 != nullptr && EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, md5, nullptr) == 1)
        return digest;
    const TlsUse use;
    if (!use)
        return Error{Errc::encryption_failed, "OpenSSL has shut down, as it does when the process exits"};
    ERR_clear_error();
    return Error{Errc::encryption_failed, "OpenSSL offers no MD5, which dskit's packets need"};
}

FoundFrame incomplete(bool has_ended) {
    if (has_ended) return Error{Errc::truncated, "the connection ended within a frame"};
    return std::optional<Frame>();
}

Error too_large(std::size_t packet_bytes_max) {
    return {Errc::limit_exceeded,
            "a packet of more than " + std::to_string(packet_bytes_max) + " bytes; see limits.packet_bytes"};
}

Error other_protocol(BytesView bytes, std::string_view expected) {
    const auto framing = framing_of(bytes);
    const std::string spoken = begins_with_tls(bytes)       ? "TLS"
                               : !framing                   ? "another protocol"
                               : *framing == Framing::dskit ? "dskit's transport"
                                                            : "Alertmanager's transport";
    return {Errc::unknown_message_type, "the peer speaks " + spoken + ", not " + std::string(expected)};
}

// We drop a packet with a wrong MD5 checksum, whereas dskit only warns. dskit's frame has no
// length, so only the checksum shows that the packet is whole.
FoundFrame read_dskit(BytesView bytes, bool has_ended, std::size_t packet_bytes_max) {
    if (bytes[0] == dskit_opening[0]) return std::optional(Frame{.is_stream = true, .size = 1});
    if (bytes[0] != dskit_packet) return other_protocol(bytes, "dskit's transport");
    if (bytes.size() < 2) return incomplete(has_ended);
    const std::size_t header = std::size_t{2} + bytes[1];
    const std::size_t overhead = header + Digest().size();
    if (bytes.size() < overhead) return incomplete(has_ended);
    if (bytes.size() - overhead > packet_bytes_max) return too_large(packet_bytes_max);
    if (!has_ended) return incomplete(false);
    const BytesView packet = bytes.subspan(header, bytes.size() - overhead);
    const auto digest = md5_of(packet);
    if (!digest) return digest.error();
    if (!std::ranges::equal(*digest, bytes.last(digest->size())))
        return Error{Errc::bad_checksum, "the digest of a packet is wrong, as when it is cut short"};
    return std::optional(
        Frame{.from = as_text(bytes.subspan(2, bytes[1])), .packet = packet, .size = bytes.size()});
}

// Throws protozero::exception.
FoundFrame read_alertmanager_fields(std::string_view body) {
    using protozero::tag_and_type;
    constexpr auto text = protozero::pbf_wire_type::length_delimited;
    Frame frame{.size = length_bytes + body.size()};
    std::string_view version;
    std::uint64_t kind = 0;
    protozero::pbf_reader fields(body.data(), body.size());
    const auto take_text = [&fields] {
        const protozero::data_view view = fields.get_view();
        return std::string_view(view.data(), view.size());
    };
    while (fields.next()) {
        switch (fields.tag_and_type()) {
            case tag_and_type(version_field, text): version = take_text(); break;
            case tag_and_type(kind_field, protozero::pbf_wire_type::varint):
                kind = fields.get_uint64();
                break;
            case tag_and_type(from_field, text): frame.from = take_text(); break;
            case tag_and_type(packet_field, text): frame.packet = as_bytes(take_text()); break;
            default: fields.skip();
        }
    }
    if (version != alertmanager_version || kind > 1)
        return Error{Errc::malformed_message, "a frame of an unknown version or kind"};
    frame.is_stream = kind == 0;
    return std::optional(frame);
}

FoundFrame read_alertmanager(BytesView bytes, bool has_ended, std::size_t packet_bytes_max) {
    if (bytes.size() < length_bytes) return incomplete(has_ended);
    std::size_t length = 0;
    for (std::size_t i = 0; i < length_bytes; ++i) length |= std::size_t{bytes[i]} << (8 * i);
    if (length > packet_bytes_max + other_fields_bytes_max) {
        if (bytes.size() > length_bytes && framing_of(bytes) == Framing::alertmanager)
            return too_large(packet_bytes_max);
        return other_protocol(bytes, "Alertmanager's transport with packets within limits.packet_bytes");
    }
    if (bytes.size() - length_bytes < length) return incomplete(has_ended);
    try {
        auto frame = read_alertmanager_fields(as_text(bytes.subspan(length_bytes, length)));
        if (frame && frame->value_or(Frame{}).packet.size() > packet_bytes_max)
            return too_large(packet_bytes_max);
        return frame;
    } catch (const protozero::exception&) {
        return Error{Errc::malformed_message, "a frame is not the protobuf of Alertmanager's transport"};
    }
}

Result<Bytes> dskit_frame(const std::string& from, BytesView packet) {
    const auto digest = md5_of(packet);
    if (!digest) return digest.error();
    Bytes frame;
    frame.reserve(2 + from.size() + packet.size() + digest->size());
    frame.push_back(dskit_packet);
    frame.push_back(static_cast<std::uint8_t>(from.size()));
    append(frame, as_bytes(from));
    append(frame, packet);
    append(frame, *digest);
    return frame;
}

Bytes alertmanager_frame(const std::string& from, BytesView packet) {
    std::string body;
    protozero::pbf_writer fields(body);
    fields.add_string(version_field, alertmanager_version.data(), alertmanager_version.size());
    fields.add_uint32(kind_field, 1);
    fields.add_string(from_field, from);
    fields.add_bytes(packet_field, as_text(packet).data(), packet.size());
    Bytes frame;
    frame.reserve(length_bytes + body.size());
    for (std::size_t i = 0; i < length_bytes; ++i)
        frame.push_back(static_cast<std::uint8_t>(body.size() >> (8 * i)));
    append(frame, as_bytes(body));
    return frame;
}

}  // namespace

Result<std::optional<Frame>> read_frame(Framing framing, BytesView bytes, bool has_ended,
                                        std::size_t packet_bytes_max) {
    if (bytes.empty()) return incomplete(has_ended);
    return framing == Framing::dskit ? read_dskit(bytes, has_ended, packet_bytes_max)
                                     : read_alertmanager(bytes, has_ended, packet_bytes_max);
}

Result<Bytes> packet_frame(Framing framing, const SocketAddress& from, BytesView packet) {
    const std::string address = SocketAddress{.ip = from.ip, .port = from.port, .scope_id = 0}.to_string();
    if (framing == Framing::dskit) return dskit_frame(address, packet);
    return alertmanager_frame(address, packet);
}

BytesView packet_in(Framing framing, BytesView frame, std::size_t packet_bytes) {
    return frame.last(packet_bytes + (framing == Framing::dskit ? Digest().size() : 0)).first(packet_bytes);
}

BytesView stream_opening(Framing framing) {
    return framing == Framing::dskit ? BytesView(dskit_opening) : as_bytes(alertmanager_opening);
}

std::optional<Framing> framing_of(BytesView bytes) {
    if (bytes.size() > length_bytes &&
        as_text(bytes).substr(length_bytes).starts_with(alertmanager_opening.substr(length_bytes)))
        return Framing::alertmanager;
    if (bytes.size() < 2 || (bytes[0] != dskit_packet && bytes[0] != dskit_opening[0])) return std::nullopt;
    // memberlist's own indirect ping and ack also begin with the bytes 1 and 2. Unlike dskit's
    // frames, they continue with a msgpack map.
    const bool is_map = (bytes[1] & 0xf0) == 0x80 || bytes[1] == 0xde || bytes[1] == 0xdf;
    return is_map ? std::nullopt : std::optional(Framing::dskit);
}

bool begins_with_tls(BytesView bytes) { return as_text(bytes).starts_with("\x16\x03"); }

}  // namespace memberlist::transports
