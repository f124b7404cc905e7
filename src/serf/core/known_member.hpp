// KnownMember: a member as the core stores it. Its tags stay encoded: 1 KiB of them can take 40 KiB
// when decoded, and other nodes decide how many members we store.
#pragma once

#include <string>

#include "memberlist/node.hpp"
#include "serf/core/codec.hpp"
#include "serf/member.hpp"

namespace memberlist::serf {

struct KnownMember {
    std::string name;
    SocketAddress address;
    Bytes metadata;  ///< Its tags; see decode_tags().
    MemberStatus status = MemberStatus::alive;
    ProtocolVersions versions;
    bool has_answered = false;  ///< Whether the member has answered us at `address`.

    static KnownMember from(const Node& node) {
        return {.name = node.name,
                .address = node.address,
                .metadata = node.meta,
                .status = MemberStatus::alive,
                .versions = node.versions,
                .has_answered = false};
    }
    // The member as the application sees it.
    Member with_tags() const {
        return {.name = name,
                .address = address,
                .tags = decode_tags(metadata),
                .status = status,
                .versions = versions};
    }
};

}  // namespace memberlist::serf
