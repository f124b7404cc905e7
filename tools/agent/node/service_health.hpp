// The rules for the health of the agent's services, without I/O. Consul: agent/checks/check.go.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "agent/options/check_url.hpp"
#include "base/function_ref.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::agent {

// The health of one check, or of a whole service.
struct HealthReport {
    serf::ConsulHealth health = serf::ConsulHealth::critical;
    /// The text that Consul shows. Each change of it causes a write on all of Consul's servers, so
    /// it contains neither a time nor a response body.
    std::string note = {};

    friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

// Returns a service's health. If `maintenance` is set, the service is critical, with that reason.
// Otherwise, the first of the worst checks decides. A service without checks is passing.
HealthReport decide_health(const std::optional<std::string>& maintenance,
                           std::span<const HealthReport> checks);

struct CheckAnswer {
    unsigned status = 0;
    std::string location = {};  ///< The header Location, if the answer is a redirect.
};

// Calls `get` for `url` and its redirects, at most ten times.
HealthReport check_http(const CheckUrl& url, FunctionRef<Result<CheckAnswer>(const CheckUrl&)> get);

}  // namespace memberlist::agent
