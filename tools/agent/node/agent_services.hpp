// AgentServices: the services of --service, with their registration, checks and maintenance.
//
// Each check has a thread, so that one that hangs delays no other. Thread-safe.
#pragma once

#include <atomic>
#include <mutex>
#include <shared_mutex>
#include <thread>

#include "agent/node/service_health.hpp"
#include "agent/options/consul_options.hpp"
#include "base/logger.hpp"

namespace memberlist::agent {

struct ServiceState {
    std::string name;
    std::string id;
    /// Set during maintenance, to its reason, which may be empty.
    std::optional<std::string> maintenance = {};
    std::vector<HealthReport> checks = {};  ///< The latest result of each health check.

    HealthReport report() const { return decide_health(maintenance, checks); }
    // `service` is a name or an id, or absent for all services.
    bool is_meant_by(const std::optional<std::string>& service) const {
        return !service || service == name || service == id;
    }
};

class AgentServices {
public:
    enum class Lasts : std::uint8_t { until_restart, until_disabled };

    // Returns null if there is nothing to register or remove. Errors: as for register_services().
    static Result<std::unique_ptr<AgentServices>> start(const serf::Serf& node, const ConsulOptions& options,
                                                        const LogSink& log);
    // Resumes the kept maintenance, and starts the checks. `registration` has the services of
    // `options`.
    AgentServices(std::unique_ptr<serf::ConsulRegistration> registration, const ConsulOptions& options,
                  const IpAddress& advertised, Logger log);

    std::vector<ServiceState> states() const;
    // Returns why Consul does not list all services yet, or an empty text once it has listed them.
    std::string why_unregistered() const;
    // Begins maintenance, or ends it if there is no `reason`, and waits until Consul has the
    // result. `service` is a name or an id; if it is absent, all services are affected. Maintenance
    // that has been kept stays so until it is ended. Errors:
    // - `invalid_argument`: there is no such service, or the change cannot be stored. Nothing has
    //   changed.
    // - `timed_out`: the change stays in effect, and is written to Consul later.
    // - `shutting_down`
    Result<void> set_maintenance(const std::optional<std::string>& service,
                                 const std::optional<std::string>& reason, Duration timeout,
                                 Lasts lasts = Lasts::until_restart);
    // Whether the maintenance of all services that `service` stands for outlasts a restart.
    bool is_kept(const std::optional<std::string>& service) const;
    // Ends the checks and the registration. Call it before the node leaves.
    void stop();

private:
    Result<void> store(const std::optional<std::string>& service, const std::optional<std::string>& reason);
    void on_checked(ServiceState& service, std::size_t check, HealthReport result);
    void publish(const ServiceState& service, const HealthReport& before);
    Result<void> await_consul(Duration timeout) const;
    std::string names() const;

    const Logger log_;
    const std::string maintenance_file_;  // empty without --node-id-file
    // Public calls hold this lock shared, so that stop() waits for them to return.
    mutable std::shared_mutex in_use_;
    std::atomic<bool> is_stopped_ = false;
    std::unique_ptr<serf::ConsulRegistration> registration_;
    mutable std::mutex mutex_;  // guards `kept_`, and the maintenance and the checks in `services_`
    KeptMaintenance kept_;      // what `maintenance_file_` holds
    std::vector<ServiceState> services_;
    std::vector<std::jthread> checkers_;
};

}  // namespace memberlist::agent
