// AliveMessage: the alive message that we would write about a member.
#pragma once

#include <algorithm>

#include "core/state/member_table.hpp"
#include "core/state/swim_config.hpp"
#include "core/state/versions.hpp"
#include "wire/message.hpp"

namespace memberlist::core {

// Holds views into the member record that it was made from, and is valid until that record changes.
class AliveMessage {
public:
    // Upper bound of a message without its name and metadata: keys, numbers, the longest address,
    // six bytes of versions, and length headers.
    static constexpr std::size_t fixed_bytes_max = 96;

    // The most metadata that a node with a name of `name_bytes` may announce. Its alive message
    // must fit a packet, that is `message_bytes`, or nobody would hear its refutations (Go: always
    // 512).
    static std::size_t meta_room(std::size_t name_bytes, std::size_t message_bytes) {
        const std::size_t taken = fixed_bytes_max + name_bytes;
        return message_bytes > taken ? std::min(meta_bytes_max, message_bytes - taken) : 0;
    }

    explicit AliveMessage(const Member& member) : AliveMessage(member.description, member.incarnation) {}
    AliveMessage(const Description& member, std::uint32_t incarnation)
        : AliveMessage(member.name(), member.address(), member.versions(), incarnation, member.wire_meta()) {}
    AliveMessage(const LocalNode& local, std::uint32_t incarnation, BytesView meta)
        : AliveMessage(local.name, local.address, local.versions, incarnation,
                       meta.empty() ? wire::NilableBytes{} : wire::NilableBytes{meta}) {}
    AliveMessage(const AliveMessage&) = delete;
    AliveMessage& operator=(const AliveMessage&) = delete;

    const wire::Alive& operator*() const { return message_; }

private:
    AliveMessage(std::string_view name, const SocketAddress& address, const ProtocolVersions& versions,
                 std::uint32_t incarnation, const wire::NilableBytes& meta)
        : versions_(version_bytes(versions)),
          message_{.incarnation = incarnation,
                   .node = name,
                   .address = address.ip.wire_bytes(),
                   .port = address.port,
                   .meta = meta,
                   .versions = BytesView(versions_)} {}

    std::array<std::uint8_t, 6> versions_;
    wire::Alive message_;
};

}  // namespace memberlist::core
