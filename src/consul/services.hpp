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
    /// Holds a newer output of the check, whose write to Consul is deferred.
    NoteSchedule next_note = {};
};

WantedService wanted_from(TimePoint now, serf::ConsulService service);

std::string id_of(const serf::ConsulService& service);

// Checks that Consul would accept the services. Fails with `invalid_argument`, whose text names the
// faulty service and says what is allowed.
Result<void> check_services(std::span<const serf::ConsulService> services);

// Whether a text can be an IP address or a host name at all.
bool may_be_host(const std::string& text);

// These two functions apply ConsulRegistration::set_health() and update() to the services in `all`.
// Each returns whether it has made a change that must be written to Consul.
Result<bool> set_health(TimePoint now, std::span<WantedService> all, std::string_view name,
                        serf::ConsulHealth health, std::string_view note);
Result<bool> update_service(std::span<WantedService> all, const serf::ConsulService& service);
// Moves the deferred output of the service's check from `next_note` to `note` if it is due to be
// written. Returns whether it was due.
bool release_note(TimePoint now, WantedService& wanted);
// Makes the service critical if its health was not renewed in time. Returns whether it did so.
bool expire(TimePoint now, WantedService& wanted);
// Makes the service critical until the next report of its health, with `note` as the reason.
void make_critical(WantedService& wanted, std::string note);

}  // namespace memberlist::consul
