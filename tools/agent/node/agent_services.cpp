#include "agent/node/agent_services.hpp"

#include <algorithm>
#include <cstdlib>

#include "agent/node/service_checker.hpp"
#include "agent/system/worker.hpp"
#include "consul/api_calls.hpp"
#include "consul/services.hpp"

namespace memberlist::agent {

// Without --service or --service-prune, this only tries to remove the services that the agent
// registered before its restart, and ignores a failure.
Result<std::unique_ptr<AgentServices>> AgentServices::start(const serf::Serf& node,
                                                            const ConsulOptions& options,
                                                            const LogSink& log) {
    if (!options.is_on || (!options.needs_api() && std::getenv("CONSUL_HTTP_ADDR") == nullptr))
        return std::unique_ptr<AgentServices>();
    serf::ConsulApi api = serf::ConsulApi::from_environment();
    api.failover = options.failover;
    const auto register_all = options.prunes ? serf::register_and_prune_services : serf::register_services;
    auto registration = register_all(node, options.services, api, options.needs_api() ? log : nullptr);
    if (!registration && !options.needs_api()) return std::unique_ptr<AgentServices>();
    if (!registration) {
        const std::string option = options.services.empty() ? "--service-prune" : "--service";
        return Error{registration.error().code, option + ": " + registration.error().message()};
    }
    const Node self = node.memberlist().local_node();
    try {
        return std::make_unique<AgentServices>(std::move(*registration), options, self.address.ip,
                                               Logger(log, LogLevel::info, self.name));
    } catch (const std::system_error& lack) {  // A thread for a check could not be started.
        return Error{lack.code(), "--service-check: " + lack.code().message()};
    }
}

AgentServices::AgentServices(std::unique_ptr<serf::ConsulRegistration> registration,
                             const ConsulOptions& options, const IpAddress& advertised, Logger log)
    : log_(std::move(log)),
      maintenance_file_(options.maintenance_file),
      registration_(std::move(registration)),
      kept_(options.kept_maintenance) {
    for (const serf::ConsulService& service : options.services)
        services_.push_back({.name = service.name, .id = consul::id_of(service)});
    // Hold the lock so that no check's result is published before all checks are listed.
    const std::lock_guard lock(mutex_);
    for (ServiceState& state : services_) {
        state.maintenance = kept_.reason_for(state.id);
        if (state.maintenance) publish(state, {});
    }
    for (const ServiceCheck& check : options.checks) {
        const serf::ConsulService& service = options.services.at(check.service);
        ServiceState& state = services_.at(check.service);
        const auto checker = std::make_shared<ServiceChecker>(
            service.address.empty() ? advertised.to_string() : service.address, service.port, check.url);
        const std::size_t index = state.checks.size();
        state.checks.push_back({serf::ConsulHealth::critical, "not checked yet"});
        checkers_.push_back(start_worker(
            [this, checker, &state, index, interval = options.check_interval](const std::stop_token& end) {
                do {
                    HealthReport result = checker->run(end);
                    if (!end.stop_requested()) on_checked(state, index, std::move(result));
                } while (pause_for(end, interval));
            }));
    }
}

std::vector<ServiceState> AgentServices::states() const {
    const std::lock_guard lock(mutex_);
    return services_;
}

std::string AgentServices::why_unregistered() const {
    const std::shared_lock use(in_use_);
    if (is_stopped_ || services_.empty()) return {};
    const Result<void> status = registration_->status();
    if (status || registration_->has_registered()) return {};
    return "Consul does not list all services yet (" + names() + "): " + status.error().message();
}

Result<void> AgentServices::set_maintenance(const std::optional<std::string>& service,
                                            const std::optional<std::string>& reason, Duration timeout,
                                            Lasts lasts) {
    const std::shared_lock use(in_use_);
    if (is_stopped_) return Errc::shutting_down;
    {
        const std::lock_guard lock(mutex_);
        const bool is_configured =
            std::ranges::any_of(services_, [&](const ServiceState& any) { return any.is_meant_by(service); });
        const bool ends_that_of_a_former_service = !reason && service && kept_.mentions(*service);
        if (!is_configured && !ends_that_of_a_former_service)
            return Error{
                Errc::invalid_argument,
                "this agent has no service " + consul::in_quotes(service.value_or("")) + ", only " + names()};
        if (!reason || lasts == Lasts::until_disabled) {
            if (auto stored = store(service, reason); !stored) return stored;
        }
        for (ServiceState& state : services_) {
            if (!state.is_meant_by(service)) continue;
            const HealthReport before = state.report();
            state.maintenance = reason;
            publish(state, before);
        }
    }
    return await_consul(timeout);
}

bool AgentServices::is_kept(const std::optional<std::string>& service) const {
    const std::lock_guard lock(mutex_);
    return std::ranges::all_of(services_, [&](const ServiceState& any) {
        return !any.is_meant_by(service) || kept_.reason_for(any.id).has_value();
    });
}

void AgentServices::stop() {
    is_stopped_ = true;
    const std::lock_guard use(in_use_);
    checkers_.clear();
    registration_.reset();
}

// The end of maintenance is written only if it changes the file, so that an agent that keeps
// nothing needs no writable folder. The caller holds `mutex_`.
Result<void> AgentServices::store(const std::optional<std::string>& service,
                                  const std::optional<std::string>& reason) {
    std::vector<std::string> ids;
    ids.reserve(services_.size());
    for (const ServiceState& state : services_) ids.push_back(state.id);
    KeptMaintenance next = kept_;
    if (reason) {
        next.enable(service, *reason);
    } else {
        next.disable(service, ids);
        if (next == kept_) return {};
    }
    if (maintenance_file_.empty())
        return Error{Errc::invalid_argument,
                     "--keep needs an agent that runs with --node-id-file, beside which it is stored"};
    if (const auto written = next.write(maintenance_file_); !written)
        return Error{Errc::invalid_argument,
                     written.error().message() + "; nothing has changed, so correct that and try again"};
    kept_ = std::move(next);
    return {};
}

void AgentServices::on_checked(ServiceState& service, std::size_t check, HealthReport result) {
    const std::lock_guard lock(mutex_);
    const HealthReport before = service.report();
    service.checks.at(check) = std::move(result);
    publish(service, before);
}

// The caller holds `mutex_`, so that the registration gets the changes in their order.
void AgentServices::publish(const ServiceState& service, const HealthReport& before) {
    const HealthReport report = service.report();
    if (report == before) return;
    // set_health() fails only for an unknown id, and the registration has this service.
    std::ignore = registration_->set_health(service.id, report.health, report.note);
    const std::string health(consul::health_name(report.health));
    const bool is_as_intended = service.maintenance || report.health == serf::ConsulHealth::passing;
    const LogField fields[] = {{"service", service.id}, {"health", health}, {"note", report.note}};
    log_.write(is_as_intended ? LogLevel::info : LogLevel::warn, "the service {service} is {health}: {note}",
               fields);
}

// Waits until Consul has confirmed all changes. wait_until_synced() cannot be interrupted, so it is
// called with short timeouts, which keeps stop() quick.
Result<void> AgentServices::await_consul(Duration timeout) const {
    constexpr Duration slice = std::chrono::milliseconds(100);
    for (Duration left = timeout; !is_stopped_; left -= slice) {
        const auto synced = registration_->wait_until_synced(std::min(left, slice));
        if (synced) return {};
        if (left <= slice)
            return Error{Errc::timed_out,
                         "Consul has not confirmed the change, and the agent keeps trying: " +
                             synced.error().message()};
    }
    return Errc::shutting_down;
}

std::string AgentServices::names() const {
    std::string all;
    for (const ServiceState& service : services_) all.append(all.empty() ? "" : ", ").append(service.name);
    return all;
}

}  // namespace memberlist::agent
