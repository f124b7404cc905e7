// Reads the instances in an answer of /v1/health/service. No I/O.
#pragma once

#include <set>

#include "consul/api_calls.hpp"
#include "serf/consul_watch.hpp"

namespace memberlist::consul {

struct InstanceList {
    std::vector<serf::ConsulInstance> offered;  ///< Sorted by node and id.
    /// "NODE/ID" of the instances whose port is out of range. Consul's catalog takes any integer.
    std::set<std::string> skipped;
    bool has_entries = false;  ///< The answer lists an instance, even if we do not offer it.
};

// Error: `malformed_message`, if `text` is not a JSON list of entries in the form that Consul
// writes.
Result<InstanceList> read_instances(const std::string& text, serf::ConsulHealth worst_offered);

}  // namespace memberlist::consul
