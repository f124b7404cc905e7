// The services that a node wants in the catalog, and which of them Consul would accept.
#pragma once

#include <span>

#include "serf/consul_services.hpp"

namespace memberlist::consul {

// A key of the metadata that tells our entries from those that others have made for this node.
inline constexpr const char* marker_key = "registered-by";

struct WantedService {
    serf::ConsulService service;
    std::string note = {};  ///< The output of its check.
};

std::string id_of(const serf::ConsulService& service);

// Error: `invalid_argument`, with the service and what is allowed.
Result<void> check_services(std::span<const serf::ConsulService> services);

// See ConsulRegistration::set_health(). Returns whether anything has changed.
Result<bool> set_health(std::span<WantedService> all, std::string_view name, serf::ConsulHealth health,
                        std::string_view note);

}  // namespace memberlist::consul
