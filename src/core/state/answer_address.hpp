// A ping names a source address, to which its ack is sent. These functions fill in that source for
// our pings, and read it from a peer's.
#pragma once

#include "core/state/node_context.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

// The source to name in our pings: the address that we advertise. The result holds views into our
// own record, and is valid until that record changes.
inline wire::Source source_of(const NodeContext& context) {
    const Member& self = context.self_member();
    return {.address = self.address().ip.wire_bytes(), .port = self.address().port, .name = self.name()};
}

// The source that a ping names (Go does so since v0.2.0), or else `from`, where the ping came from.
inline SocketAddress answer_address(const wire::Source& source, const SocketAddress& from) {
    const auto ip = IpAddress::from_bytes(source.address.bytes);
    if (!ip || source.port == 0) return from;
    return {.ip = *ip, .port = source.port, .scope_id = from.scope_id};
}

}  // namespace memberlist::core
