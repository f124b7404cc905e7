// The options of `memberlist-agent --consul`: the node is a client in a Consul datacenter.
#pragma once

#include <string>
#include <string_view>

#include "agent/options/check_url.hpp"
#include "agent/options/kept_maintenance.hpp"
#include "memberlist/result.hpp"
#include "serf/consul.hpp"
#include "serf/consul_services.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

struct Options;

struct ServiceCheck {
    std::size_t service = 0;           ///< An index into ConsulOptions::services.
    std::optional<CheckUrl> url = {};  ///< The URL of an HTTP check; absent for a TCP check.
};

struct ConsulOptions {
    bool is_on = false;
    serf::ConsulClient client;
    /// The file in which save_node_id() stores a newly generated node id; empty if the id is not
    /// new.
    std::string new_id_file;
    /// The file for `maint enable --keep`; empty without --node-id-file.
    std::string maintenance_file;
    KeptMaintenance kept_maintenance;  ///< What apply_consul() has read from that file.
    std::vector<serf::ConsulService> services;
    /// The values of --service-tag. apply_consul() copies this and the next three lists into
    /// `services`.
    std::vector<std::string> service_tags;
    std::vector<std::string> service_meta;       ///< The values of --service-meta.
    std::vector<std::string> service_addresses;  ///< The values of --service-address.
    std::vector<std::string> service_weights;    ///< The values of --service-weights.
    /// The values of --service-check, from which apply_consul() builds `checks`.
    std::vector<std::string> service_checks;
    std::vector<ServiceCheck> checks;
    Duration check_interval = std::chrono::seconds(2);
    bool prunes = false;
    serf::ConsulFailover failover = serf::ConsulFailover::verified;

    bool needs_api() const { return prunes || !services.empty(); }
};

// Sets the tags that Consul expects, and Consul's defaults, and reads the kept maintenance. Error:
// `invalid_argument`.
Result<void> apply_consul(Options& options);

// Creates the file of --node-id-file if it is missing; the id must outlive a restart. Call it
// before the node starts: parsing writes nothing. Error: `invalid_argument`.
Result<void> save_node_id(const ConsulOptions& consul);

// The default port for gossip: 7946, or Consul's LAN port, 8301.
std::uint16_t gossip_port(bool is_in_consul);

// Whether the address has Consul's WAN port, which only servers use, to reach other datacenters.
// wan_port_refused() returns the error for such an address.
bool is_consul_wan_address(std::string_view address);
Error wan_port_refused(const std::string& what);

// Returns the error for `keys rotate` with --consul. A Consul client cannot reach the WAN pool or
// other datacenters, so a rotation is refused, and a single change of keys gets the warning below.
Error key_rotation_refused();
inline constexpr const char* one_pool_warning =
    "with --consul, a change of keys reaches only this datacenter's LAN pool, which can lock out new "
    "servers; 'consul keyring' changes all pools";

// Refuses to change or delete a tag that Consul needs to recognize a client. Error:
// `invalid_argument`.
Result<void> check_consul_tags(const serf::Tags& before, const serf::Tags& after);

}  // namespace memberlist::agent
