#include "agent/commands/members_reply.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "msgpack/encoded_value.hpp"

namespace memberlist::agent {

namespace {

// Unlike gossip, the RPC uses str8 and bin8, which msgpack::Writer never writes.
constexpr std::uint8_t str8_type = 0xd9;
constexpr std::uint8_t bin8_type = 0xc4;
constexpr std::size_t text_head_bytes_max = 5;

std::uint8_t* put_content(std::uint8_t* at, const msgpack::EncodedHead& head, BytesView content) {
    return std::copy(content.begin(), content.end(), msgpack::put(at, head));
}

std::uint8_t* put_text(std::uint8_t* at, std::string_view text) {
    const bool is_str8 = text.size() >= 0x20 && text.size() <= 0xff;
    return put_content(
        at, is_str8 ? msgpack::EncodedHead{str8_type, 1, text.size()} : msgpack::raw_head(text.size()),
        as_bytes(text));
}

std::uint8_t* put_address(std::uint8_t* at, BytesView ip) {
    return put_content(at, ip.empty() ? msgpack::nil_head : msgpack::EncodedHead{bin8_type, 1, ip.size()},
                       ip);
}

}  // namespace

// The fields are sorted by name, as in an rpc::Value.
void MembersReply::add(const serf::KnownMember& member) {
    using msgpack::put;
    using msgpack::put_key;
    constexpr std::size_t fields = 11;
    // Room for all fields except the name and the tags.
    constexpr std::size_t other_bytes_max = 256;
    serf::list_tags(member.metadata, tags_);
    std::size_t bytes_max = other_bytes_max + member.name.size();
    for (const auto& [name, value] : tags_) bytes_max += 2 * text_head_bytes_max + name.size() + value.size();
    const std::size_t start = members_.size();
    members_.resize(start + bytes_max);

    const IpAddress& ip = member.address.ip;
    const bool is_mapped = addresses_ == serf::rpc::AddressForm::mapped;
    std::uint8_t* at = put(members_.data() + start, msgpack::map_head(fields));
    at = put_address(put_key(at, "Addr"), is_mapped ? ip.mapped_bytes() : ip.wire_bytes());
    at = put(put_key(at, "DelegateCur"), member.versions.delegate);
    at = put(put_key(at, "DelegateMax"), member.versions.delegate_max);
    at = put(put_key(at, "DelegateMin"), member.versions.delegate_min);
    at = put_text(put_key(at, "Name"), member.name);
    at = put(put_key(at, "Port"), member.address.port);
    at = put(put_key(at, "ProtocolCur"), member.versions.protocol);
    at = put(put_key(at, "ProtocolMax"), member.versions.protocol_max);
    at = put(put_key(at, "ProtocolMin"), member.versions.protocol_min);
    at = put_text(put_key(at, "Status"), member_status_name(member.status));
    at = put(put_key(at, "Tags"), msgpack::map_head(tags_.size()));
    for (const auto& [name, value] : tags_) at = put_text(put_text(at, name), value);
    members_.resize(static_cast<std::size_t>(at - members_.data()));
    ++count_;
}

Bytes MembersReply::finish() {
    std::array<std::uint8_t, 16> head{};
    std::uint8_t* at = msgpack::put(head.data(), msgpack::map_head(1));
    at = msgpack::put(msgpack::put_key(at, "Members"), msgpack::array_head(count_));
    members_.insert(members_.begin(), head.data(), at);
    return std::move(members_);
}

}  // namespace memberlist::agent
