// The services that a node wants in the catalog, and which of them Consul would accept.
#pragma once

#include <span>

#include "consul/sync_schedule.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::consul {

// A key of the metadata that tells our entries from those that others have made for this node.
inline constexpr const char* marker_key = "registered-by";
inline constexpr const char* marker_value = "memberlist";

struct WantedService {
    serf::ConsulService service;
    std::string note = {};  ///< The output of the service's check.
    /// When the service turns critical, unless its health is set again before.
    std::optional<TimePoint> expires = {};
    NoteSchedule next_note = {};  ///< Holds a later note, which no pass writes yet.
};

WantedService wanted_from(TimePoint now, serf::ConsulService service);

std::string id_of(const serf::ConsulService& service);

// Error: `invalid_argument`, with the service and what is allowed.
Result<void> check_services(std::span<const serf::ConsulService> services);

// Whether a text can be an IP address or a host name at all.
bool may_be_host(const std::string& text);

// See ConsulRegistration::set_health() and update(). Both return whether there is news to write.
Result<bool> set_health(TimePoint now, std::span<WantedService> all, std::string_view name,
                        serf::ConsulHealth health, std::string_view note);
Result<bool> update_service(std::span<WantedService> all, const serf::ConsulService& service);
// Gives the service its held note if that is due. Returns whether it was.
bool release_note(TimePoint now, WantedService& wanted);
// Makes the service critical if its health has expired. Returns whether it has.
bool expire(TimePoint now, WantedService& wanted);

}  // namespace memberlist::consul
