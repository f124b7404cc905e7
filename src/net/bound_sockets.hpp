// Binds the two sockets of a node: UDP and TCP on the same address and port.
#pragma once

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "net/strand.hpp"

namespace memberlist::net {

struct BoundSockets {
    Socket listening;
    Socket udp;
    SocketAddress address;  // with the actual port
};

// Binds both sockets. Port 0 picks a free port, with up to ten attempts (Go: memberlist.go
// newMemberlist). "::" also accepts IPv4. Fails with `bind_failed`, whose text names the address
// and the system's reason; nothing is left open then.
Result<BoundSockets> bind_sockets(const Strand& strand, const SocketAddress& wanted);

// daemon() returns in the child while the parent is still ending, and its node still has the port.
// So the child of a process that has had a node waits until it can bind `wanted`, for two seconds
// at most. Call this before each node binds, whatever its transport.
void wait_for_parent_to_free(const Strand& strand, const SocketAddress& wanted);

}  // namespace memberlist::net
