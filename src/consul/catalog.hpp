// Brings the services of one node in Consul's catalog in line with a list, without I/O or a clock.
// Consul's agents do this by RPC (agent/local/state.go).
#pragma once

#include <span>

#include "base/function_ref.hpp"
#include "consul/http_text.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::consul {

using Services = std::span<const serf::ConsulService>;
using Ask = FunctionRef<Result<HttpAnswer>(const HttpRequest&)>;

// Error: `invalid_argument`, with the service and what is allowed.
Result<void> check_services(Services services);

// Takes one request if nothing has to change. `self` has the tags of consul_config(). After an
// error with one service, the others are still tried. `unknown_node`: the node is not listed yet.
Result<void> sync_catalog(const serf::Member& self, Services services, Ask ask);

// When to call sync_catalog().
class SyncSchedule {
public:
    static constexpr Duration idle_pause = std::chrono::minutes(1);

    // A new incarnation shows that the node has left or was taken for dead, so Consul may have
    // removed its entries.
    bool is_due(TimePoint now, std::uint32_t incarnation);
    void on_synced(TimePoint now, bool has_succeeded);
    std::size_t failures() const { return failures_; }

private:
    TimePoint due_ = TimePoint::min();
    std::optional<std::uint32_t> incarnation_;
    std::size_t failures_ = 0;
    bool needs_second_look_ = false;  // Consul may act on the old news after our first one
};

}  // namespace memberlist::consul
