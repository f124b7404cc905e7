// Brings the services of one node in Consul's catalog in line with a list, without I/O or a clock.
// Consul's agents do this by RPC (agent/local/state.go).
#pragma once

#include <span>

#include "base/function_ref.hpp"
#include "consul/http_text.hpp"
#include "consul/services.hpp"

namespace memberlist::consul {

using Services = std::span<const WantedService>;
using Ask = FunctionRef<Result<HttpAnswer>(const HttpRequest&)>;

// A check of our node, as Consul last listed it.
struct ListedCheck {
    std::string service_id;  ///< Empty if it checks the node.
    std::string service_name;
    serf::ConsulHealth health = serf::ConsulHealth::critical;
    std::string output;
    std::uint64_t modify_index = 0;
};
using ListedChecks = std::map<std::string, ListedCheck>;  // by their ids

class Catalog {
public:
    // What becomes of the services and checks that others have registered for our node.
    enum class Foreign : std::uint8_t { keep, prune };

    explicit Catalog(Foreign foreign = Foreign::keep) : foreign_(foreign) {}

    // If nothing has to change, it takes one request, or two if there are checks. `self` has the
    // tags of consul_config(). After an error with one service, the others are still tried.
    // `unknown_node`: the node is not listed yet.
    Result<void> sync(const serf::Member& self, Services services, Ask ask);
    // After a successful sync(): writes each changed check with a single request. Returns false if
    // that was not enough, so that sync() must follow.
    bool write_health(const serf::Member& self, Services services, Ask ask);

    // The ids of the foreign entries that the last sync() has kept.
    const std::vector<std::string>& kept_foreign() const { return kept_foreign_; }

private:
    class Sync;

    Foreign foreign_;
    ListedChecks checks_;
    std::vector<std::string> kept_foreign_;
};

}  // namespace memberlist::consul
