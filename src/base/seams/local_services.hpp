// LocalService: how the Consul component tells Serf which services this node has, so that Serf can
// apply the filters of `consul event -service` and `-tag`.
//
// Not a public interface. The functions are exported only because Serf is a library of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "memberlist/export.hpp"

namespace memberlist::serf {

class Serf;

struct LocalService {
    std::string name;
    std::vector<std::string> tags = {};
};

// Replaces the services of earlier calls. Any thread may call it. Does not wait for the node.
MEMBERLIST_API void set_local_services(const Serf& node, std::vector<LocalService> services);
// The number of this node's registrations that exist, which they keep up to date.
MEMBERLIST_API std::atomic<std::uint64_t>& registrations_of(const Serf& node);
// Returns a handle that does not keep the node running, for a thread that may outlive its owner.
MEMBERLIST_API Serf borrow(const Serf& node);

}  // namespace memberlist::serf
