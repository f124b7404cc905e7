// The calls of Consul's API that concern our node, and what their answers say. No I/O.
#pragma once

#include "consul/api_calls.hpp"
#include "consul/services.hpp"

namespace memberlist::consul {

// A check of our node, as Consul last listed it.
struct ListedCheck {
    std::string service_id;  ///< Empty for a check of the node itself.
    std::string service_name;
    serf::ConsulHealth health = serf::ConsulHealth::critical;
    std::string output;
    std::uint64_t modify_index = 0;
    /// The tags that the service had when the check was last written, if Consul reports them.
    std::optional<std::vector<std::string>> service_tags = {};
};
using ListedChecks = std::map<std::string, ListedCheck>;  // by the checks' ids

struct CatalogCall {
    enum class Purpose : std::uint8_t {
        read_services,
        read_checks,
        add_service,
        read_checks_after_adding,
        remove_service,
        remove_check,
        replace_check,
    };

    Purpose purpose = Purpose::read_services;
    HttpRequest request;
    std::string permission;  ///< What the token needs for this call; named in errors.
    std::string id = {};     ///< The id of the service or check that the call writes.
};

inline constexpr const char* gossip_check = "serfHealth";

std::string check_id_for(const std::string& service_id);
// The service as the catalog lists it.
Json entry_of(const serf::ConsulService& service);
ListedCheck listed_check(const Json& check);

class CatalogCalls {
public:
    // `self` has the tags of consul_config().
    explicit CatalogCalls(serf::Member self = {}) : self_(std::move(self)) {}
    const serf::Member& self() const { return self_; }

    CatalogCall read_services() const;
    CatalogCall read_checks(CatalogCall::Purpose purpose) const;
    // Registers a service. An existing service with the same id is replaced, but keeps its checks.
    CatalogCall add_service(const serf::ConsulService& service) const;
    // Registers a service and its check in one request, so that a critical service is not offered
    // even for a moment.
    CatalogCall add_service_and_check(const WantedService& wanted) const;
    // Writes the check only if it is unchanged since `known`: a request that we have given up may
    // linger in a stalled server, and must not undo a later one. The call cannot bring back a
    // removed node.
    CatalogCall replace_check(const WantedService& wanted, const ListedCheck& known) const;
    // `id` must not be empty, or Consul removes the whole node.
    CatalogCall remove_service(const std::string& id, const std::string& service) const;
    CatalogCall remove_check(const std::string& id, const std::string& service) const;

    // Whether the answer to read_services() lists this node. The error `unknown_node` means that
    // Consul does not list the node yet.
    Result<void> check_node(const Json& answer) const;
    // The checks in an answer to read_checks(). Fails if they lack serfHealth, Consul's check that
    // the node is alive, because DNS would then give out a service even after a crash.
    Result<ListedChecks> checks_in(const Result<Json>& answer) const;

private:
    Json registration_of(const serf::ConsulService& service) const;
    Json check_of(const WantedService& wanted) const;
    std::string reading() const;
    Error unlisted() const;
    CatalogCall read(CatalogCall::Purpose purpose, const std::string& path) const;
    CatalogCall write(CatalogCall::Purpose purpose, const std::string& id, const std::string& service,
                      Json body) const;

    serf::Member self_;
};

}  // namespace memberlist::consul
