// Implements register_services(): a thread that keeps our services registered in Consul's catalog.

#include <mutex>

#include "base/fork.hpp"
#include "base/logger.hpp"
#include "base/metrics.hpp"
#include "base/plain_text.hpp"
#include "base/seams/layer_calls.hpp"
#include "base/seams/local_services.hpp"
#include "base/seams/upper_layer.hpp"
#include "base/start_thread.hpp"
#include "consul/api_client.hpp"
#include "consul/async_waits.hpp"
#include "consul/registrar.hpp"
#include "consul/waiting.hpp"

namespace memberlist::serf {

namespace {

using consul::now;

using consul::Registrar;

void publish_local_services(const Serf& node, std::span<const consul::WantedService> services) {
    std::vector<LocalService> local;
    local.reserve(services.size());
    for (const consul::WantedService& wanted : services)
        local.push_back({wanted.service.name, wanted.service.tags});
    set_local_services(node, std::move(local));
}

// Does what a Registrar says: makes its calls, waits for its deadlines, and logs its reports.
class RegistrationLoop : public std::enable_shared_from_this<RegistrationLoop> {
public:
    RegistrationLoop(Serf node, Registrar registrar, consul::ApiClient client, LogSink log)
        : node_(std::move(node)),
          service_count_(registrar.services().size()),
          client_(std::move(client)),
          log_(std::move(log), LogLevel::info, name_),
          registrar_(std::move(registrar)) {}

    void run() {
        for (bool is_finished = false; !is_finished;) {
            try {
                is_finished = !step();
            } catch (const std::exception&) {  // no memory or descriptors
                std::unique_lock lock(mutex_);
                registrar_.on_lack_of_resources(now());
                is_finished = changed_.wait_for(lock, std::chrono::seconds(1),
                                                [this] { return registrar_.gives_up(now()); });
            }
        }
    }

    // Makes run() return. `is_last`: no other registration of this node keeps its services.
    void stop(bool is_last) {
        waits_.cancel_all();
        {
            const std::lock_guard lock(mutex_);
            if (is_last) registrar_.end_health_ttls();
            registrar_.stop(now());
            changed_.notify_all();
        }
        client_.wake();
    }

    // After this call, the application's log is no longer used, so run() may outlive it.
    void release_log() {
        const std::lock_guard lock(reporting_);
        has_log_ = false;
    }

    Result<void> status() const {
        const std::lock_guard lock(mutex_);
        return registrar_.status();
    }

    bool has_registered() const { return has_registered_; }

    Result<void> set_health(std::string_view name, ConsulHealth health, std::string_view note) {
        const std::lock_guard lock(mutex_);
        const std::uint64_t before = registrar_.version();
        auto set = registrar_.set_health(now(), name, health, note);
        if (registrar_.version() != before) changed_.notify_all();
        return set;
    }

    // The node gets the service's new tags while we hold the lock, so it already filters Consul's
    // events by those tags when the catalog begins to show them.
    Result<void> update(const ConsulService& service) {
        const std::lock_guard lock(mutex_);
        if (auto updated = registrar_.update(service); !updated) return updated;
        publish_local_services(node_, registrar_.services());
        changed_.notify_all();
        return {};
    }

    Result<void> wait_until_synced(Duration timeout) {
        const std::uint64_t version = version_to_await();
        if (has_synced(version)) return {};
        if (auto may = consul::check_may_wait(node(), timeout, "async_wait_until_synced()"); !may) return may;
        std::unique_lock lock(mutex_);
        if (changed_.wait_for(lock, consul::waitable(timeout),
                              [&] { return registrar_.has_synced(version); }))
            return {};
        lock.unlock();
        return not_synced();
    }

    void begin_async_wait(Duration timeout, Completion<> done, OpId id) {
        auto explain = [weak = weak_from_this(), done = std::move(done)](const Error& outcome) mutable {
            const auto self = weak.lock();
            done.call_with_detail(self != nullptr && outcome.code == Errc::timed_out ? self->not_synced()
                                                                                     : outcome);
        };
        consul::AsyncWaits::start(
            {shared_from_this(), &waits_}, timeout,
            [this, version = version_to_await()] { return has_synced(version); },
            taking_detail(std::move(explain)), id);
    }

    const Memberlist& node() const { return node_.memberlist(); }

private:
    std::uint64_t version_to_await() {
        const std::lock_guard lock(mutex_);
        registrar_.hurry_notes(now());
        changed_.notify_all();
        return registrar_.version();
    }

    bool has_synced(std::uint64_t version) const {
        const std::lock_guard lock(mutex_);
        return registrar_.has_synced(version);
    }

    Error not_synced() const {
        const Result<void> last = status();
        return {Errc::timed_out, last ? "Consul has not confirmed the health yet" : last.error().message()};
    }

    consul::NodeFacts node_facts() const {
        auto self = node_.find_member(name_);
        if (self && self->status != MemberStatus::alive) self.reset();
        const Memberlist& list = node_.memberlist();
        return {.self = std::move(self),
                .is_alone = list.member_count() == 1,
                .incarnation = list.local_node().incarnation};
    }

    // Performs the registrar's next step. Returns false once the registrar has finished.
    bool step() {
        const consul::NodeFacts facts = node_facts();
        std::unique_lock lock(mutex_);
        const Registrar::Step next = registrar_.next(now(), facts);
        const std::vector<Registrar::Report> reports = registrar_.take_reports();
        const std::uint64_t version = registrar_.version();
        const bool is_registered = registrar_.status().has_value();
        has_registered_ = registrar_.has_registered();
        changed_.notify_all();
        lock.unlock();
        waits_.look();

        // Set the gauge `serf.consul.registered` to 0 even if we have not contacted Consul yet, so
        // that an alert on that gauge also fires for a node that never joins.
        if (!is_registered) measure(false, 0);
        for (const Registrar::Report& report : reports) {
            const std::lock_guard reporting(reporting_);
            if (has_log_ || std::holds_alternative<Registrar::HealthLeftBehind>(report))
                std::visit([this](const auto& any) { on(any); }, report);
        }
        if (const auto* call = std::get_if<consul::CatalogCall>(&next)) make(*call);
        if (const auto* wait = std::get_if<Registrar::WaitUntil>(&next)) sleep(wait->deadline, version);
        return !std::holds_alternative<Registrar::Finished>(next);
    }

    void make(const consul::CatalogCall& call) {
        const auto gives_up = [this] {
            const std::lock_guard lock(mutex_);
            return registrar_.gives_up(now());
        };
        const auto answer = consul::json_of(client_.ask(call.request, gives_up), call.permission);
        const std::lock_guard lock(mutex_);
        registrar_.on_answer(answer);
    }

    void sleep(TimePoint deadline, std::uint64_t version) {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, consul::waitable(deadline - now()),
                          [&] { return registrar_.version() != version || registrar_.gives_up(now()); });
    }

    // A registration without services reports no metrics, because its failure deserves no alert.
    void measure(bool is_registered, std::uint64_t failed_syncs) const {
        if (service_count_ == 0) return;
        report_metrics(node_.memberlist(),
                       [services = service_count_, is_registered, failed_syncs](const Metrics& metrics) {
                           metrics.gauge("serf.consul.services", static_cast<double>(services));
                           metrics.gauge("serf.consul.registered", is_registered ? 1 : 0);
                           metrics.count("serf.consul.failed_syncs", failed_syncs);
                       });
    }

    void on(const Registrar::Registered&) const { log_.info("Consul lists all services of this node"); }

    void on(const Registrar::NewFailure& failure) const {
        log_.warn("cannot register our services, and will retry: {error}", {{"error", failure.error}});
    }

    void on(const Registrar::SyncEnded& sync) {
        if (!sync.result) client_.forget_server(sync.result.error());
        measure(sync.result.has_value(), sync.result ? 0 : 1);
    }

    void on(const Registrar::ForeignEntries& foreign) const {
        log_.warn(
            "Consul lists {count} entries of others for this node, which we do not check: {entries}. If a "
            "former Consul agent left them, use --service-prune or register_and_prune_services()",
            {{"count", foreign.ids.size()}, {"entries", joined(foreign.ids, ", ")}});
    }

    void on(const Registrar::HealthExpired& expired) const {
        log_.warn("the service {service} is critical: {note}",
                  {{"service", consul::id_of(expired.wanted.service)}, {"note", expired.wanted.note}});
    }

    void on(const Registrar::HealthLeftBehind& left) const {
        std::string text = "a registration has ended, but its services with a health_ttl may stay passing: " +
                           left.error.message();
        if (!has_log_) return warn_in_log_of(node(), std::move(text));
        log_.warn("{error}", {{"error", Error{left.error.code, std::move(text)}}});
    }

    const Serf node_;
    const std::string name_ = node_.memberlist().local_node().name;
    const std::size_t service_count_;
    consul::ApiClient client_;
    const Logger log_;
    std::mutex reporting_;  // guards `has_log_`; not our Mutex, for which a fork would wait
    bool has_log_ = true;

    mutable Mutex mutex_;  // guards `registrar_`
    mutable Condition changed_;
    Registrar registrar_;
    std::atomic<bool> has_registered_ = false;  // a copy that the child of a fork can read
    consul::AsyncWaits waits_{node_.memberlist()};
};

// Runs a RegistrationLoop on a thread.
class Registration final : public ConsulRegistration {
public:
    Registration(Serf node, std::shared_ptr<RegistrationLoop> loop)
        : node_(std::move(node)), loop_(std::move(loop)) {
        ++registrations_of(node_);
    }
    Registration(const Registration&) = delete;
    Registration& operator=(const Registration&) = delete;

    ~Registration() override {
        if (origin_.has_forked()) {
            abandon(std::move(node_));
            abandon(std::move(loop_));
            abandon(std::move(thread_));
            return;
        }
        loop_->stop(--registrations_of(node_) == 0);
        if (!could_hold_up(node_.memberlist())) {
            thread_.join();
            return;
        }
        loop_->release_log();
        thread_.detach();
    }

    Result<void> status() const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->status();
    }
    bool has_registered() const override { return loop_->has_registered(); }
    Result<void> set_health(std::string_view name, ConsulHealth health, std::string_view note) override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->set_health(name, health, note);
    }
    Result<void> update(const ConsulService& service) override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->update(service);
    }
    Result<void> wait_until_synced(Duration timeout) const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->wait_until_synced(timeout);
    }
    const Memberlist& node_of_async_wait() const override { return loop_->node(); }
    void begin_async_wait(Duration timeout, Completion<> done, OpId id) const override {
        if (origin_.has_forked()) return done.call_with_detail(left_behind_by_fork());
        loop_->begin_async_wait(timeout, std::move(done), id);
    }

private:
    const ForkDetector origin_;
    Serf node_;  // keeps the node running, which the loop does not
    std::shared_ptr<RegistrationLoop> loop_;
    std::thread thread_ = start_thread("consul", [loop = loop_] { loop->run(); });
};

Result<std::unique_ptr<ConsulRegistration>> start_registrar(const Serf& node,
                                                            std::vector<ConsulService> services,
                                                            consul::Catalog::Foreign foreign,
                                                            const ConsulApi& api, LogSink log) {
    if (auto checked = consul::check_services(services); !checked) return checked.error();
    if (auto here = check_process(node.memberlist()); !here) return here.error();
    try {
        auto client = consul::ApiClient::create(borrow(node), api);
        if (!client) return client.error();
        Registrar registrar(now(), std::move(services), foreign);
        publish_local_services(node, registrar.services());
        auto loop = std::make_shared<RegistrationLoop>(borrow(node), std::move(registrar), std::move(*client),
                                                       std::move(log));
        return std::unique_ptr<ConsulRegistration>(std::make_unique<Registration>(node, std::move(loop)));
    } catch (const std::system_error& lack) {  // no thread could be started
        return Error{lack.code()};
    }
}

}  // namespace

Result<std::unique_ptr<ConsulRegistration>> register_services(const Serf& node,
                                                              std::vector<ConsulService> services,
                                                              const ConsulApi& api, LogSink log) {
    return start_registrar(node, std::move(services), consul::Catalog::Foreign::keep, api, std::move(log));
}

Result<std::unique_ptr<ConsulRegistration>> register_and_prune_services(const Serf& node,
                                                                        std::vector<ConsulService> services,
                                                                        const ConsulApi& api, LogSink log) {
    return start_registrar(node, std::move(services), consul::Catalog::Foreign::prune, api, std::move(log));
}

}  // namespace memberlist::serf
