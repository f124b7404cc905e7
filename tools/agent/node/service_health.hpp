// The rules for the health of the agent's services, without I/O. Consul: agent/checks/check.go.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "agent/options/check_url.hpp"
#include "base/function_ref.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::agent {

// Of one check, or of a whole service.
struct HealthReport {
    serf::ConsulHealth health = serf::ConsulHealth::critical;
    /// Each new note is a write on all of Consul's servers, so it has no time and no answer's body.
    std::string note = {};

    friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

// `maintenance` is its reason, and overrides the checks. Otherwise, the first of the worst checks
// decides. A service without checks is passing.
HealthReport decide_health(const std::optional<std::string>& maintenance,
                           std::span<const HealthReport> checks);

struct CheckAnswer {
    unsigned status = 0;
    std::string location = {};  ///< Of a redirect.
};

// Calls `get` for `url` and its redirects, at most ten times.
HealthReport check_http(const CheckUrl& url, FunctionRef<Result<CheckAnswer>(const CheckUrl&)> get);

}  // namespace memberlist::agent
