// The thread behind register_services().

#include "base/fork.hpp"
#include "base/local_services.hpp"
#include "base/logger.hpp"
#include "base/metrics.hpp"
#include "base/start_thread.hpp"
#include "base/upper_layer.hpp"
#include "consul/api_client.hpp"
#include "consul/catalog.hpp"
#include "consul/sync_schedule.hpp"
#include "consul/waiting.hpp"

namespace memberlist::serf {

namespace {

using consul::now;

// What the application wants Consul to list.
struct Wanted {
    std::vector<consul::WantedService> services;
    std::uint64_t version = 1;  // grows with each change of health
};

class Registrar {
public:
    Registrar(Serf node, Wanted wanted, consul::Catalog catalog, consul::ApiClient client, LogSink log)
        : node_(std::move(node)),
          service_count_(wanted.services.size()),
          catalog_(std::move(catalog)),
          client_(std::move(client)),
          log_(std::move(log), LogLevel::info, name_),
          wanted_(std::move(wanted)) {}
    Registrar(const Registrar&) = delete;
    Registrar& operator=(const Registrar&) = delete;

    // Makes run() return.
    void stop() {
        {
            const std::lock_guard lock(mutex_);
            is_stopped_ = true;
            changed_.notify_all();
        }
        client_.wake();
    }

    Result<void> status() const {
        const std::lock_guard lock(mutex_);
        return status_;
    }

    bool has_registered() const { return has_registered_; }

    Result<void> set_health(std::string_view name, ConsulHealth health, std::string_view note) {
        const std::lock_guard lock(mutex_);
        const auto has_changed = consul::set_health(wanted_.services, name, health, note);
        if (!has_changed) return has_changed.error();
        if (!*has_changed) return {};
        ++wanted_.version;
        changed_.notify_all();
        return {};
    }

    Result<void> wait_until_synced(Duration timeout) const {
        std::unique_lock lock(mutex_);
        const auto is_synced = [this, version = wanted_.version] {
            return status_ && synced_version_ >= version;
        };
        if (changed_.wait_for(lock, consul::waitable(timeout), is_synced)) return {};
        return Error{Errc::timed_out,
                     status_ ? "Consul has not confirmed the health yet" : status_.error().message()};
    }

    void run() {
        // Without services, the work is done once the old entries are gone.
        while (!is_stopped_ && !(service_count_ == 0 && has_succeeded_)) {
            try {
                step();
            } catch (const std::exception&) {  // no memory or descriptors
                schedule_.on_synced(now(), false);
            }
            // While Consul lacks something, we must soon notice a join or the end of a pause.
            std::unique_lock lock(mutex_);
            const bool was_behind = is_behind();
            const bool is_urgent = was_behind && schedule_.failures() == 0 && !is_long_alone();
            changed_.wait_for(lock, std::chrono::milliseconds(is_urgent ? 20 : 1'000),
                              [&] { return is_stopped_ || is_behind() != was_behind; });
        }
    }

private:
    bool is_behind() const { return synced_version_ < wanted_.version; }
    bool is_long_alone() const { return now() - last_with_peers_ > std::chrono::seconds(10); }

    Wanted copy_wanted() const {
        const std::lock_guard lock(mutex_);
        return wanted_;
    }

    Result<Member> own_member() const {
        auto self = node_.find_member(name_);
        if (self && self->status == MemberStatus::alive) return std::move(*self);
        return Error{Errc::shutting_down, "this node has left"};
    }

    // Without services, there is nothing that an operator would miss.
    void measure(std::uint64_t failed_syncs) const {
        if (service_count_ == 0) return;
        report_metrics(node_.memberlist(), [services = service_count_, is_registered = has_succeeded_,
                                            failed_syncs](const Metrics& metrics) {
            metrics.gauge("serf.consul.services", static_cast<double>(services));
            metrics.gauge("serf.consul.registered", is_registered ? 1 : 0);
            metrics.count("serf.consul.failed_syncs", failed_syncs);
        });
    }

    void step() {
        if (!has_succeeded_) measure(0);  // a node that never gets to ask needs the alert, too
        const auto self = own_member();
        if (!self) return report(self.error());
        const Memberlist& list = node_.memberlist();
        if (list.member_count() == 1) {
            schedule_ = {};
            if (is_long_alone())
                report(Error{Errc::join_failed, "this node is alone; let it join a Consul server or agent"});
            return;
        }
        last_with_peers_ = now();
        has_added_ = false;
        const Wanted wanted = copy_wanted();
        const bool owes_health =
            synced_version_ < wanted.version && std::ranges::any_of(wanted.services, [](const auto& any) {
                return any.service.health.has_value();
            });
        const consul::SyncStep next = schedule_.next(now(), list.local_node().incarnation, owes_health);
        if (next == consul::SyncStep::wait) return;
        if (next == consul::SyncStep::write_health &&
            catalog_.write_health(*self, wanted.services, std::bind_front(&Registrar::ask, this)))
            return report({}, wanted.version);
        sync(*self);
    }

    void sync(const Member& self) {
        const Wanted wanted = copy_wanted();
        auto synced = catalog_.sync(self, wanted.services, std::bind_front(&Registrar::ask, this));
        schedule_.on_synced(now(), synced.has_value());
        if (!synced) client_.forget_server(synced.error());
        if (is_stopped_) return;
        warn_of_foreign_entries();
        report(std::move(synced), wanted.version);
        measure(has_succeeded_ ? 0 : 1);
    }

    void warn_of_foreign_entries() {
        const std::vector<std::string>& foreign = catalog_.kept_foreign();
        if (std::exchange(reported_foreign_, foreign) == foreign || foreign.empty()) return;
        std::string ids;
        for (const std::string& id : foreign) ids.append(ids.empty() ? "" : ", ").append(id);
        log_.warn(
            "Consul lists {count} entries of others for this node, which we do not check: {entries}. If a "
            "former Consul agent left them, use --service-prune or register_and_prune_services()",
            {{"count", foreign.size()}, {"entries", ids}});
    }

    // A node that leaves adds nothing, but may take back what it has just added.
    Result<consul::HttpAnswer> ask(const consul::HttpRequest& request) {
        const bool adds = request.target.starts_with("/v1/catalog/register");
        if (gives_up() || (adds && (is_stopped_ || !own_member()))) return Errc::shutting_down;
        has_added_ |= adds;
        return client_.ask(request, [this] { return gives_up(); });
    }

    // An entry that arrives after our leave would stay in DNS without a check, so we wait for it.
    bool gives_up() {
        if (!is_stopped_) return false;
        last_moment_ = std::min(last_moment_, now() + std::chrono::seconds(6));
        return !has_added_ || now() >= last_moment_;
    }

    // Consul needs a moment to list a new member, which is worth no warning.
    void report(Result<void> outcome, std::uint64_t version = 0) {
        constexpr std::size_t quiet_failures = 3;
        if (outcome) {
            if (!has_succeeded_) log_.info("Consul lists all services of this node");
            last_warning_.clear();
            has_registered_ = true;
        } else if (const Error& error = outcome.error();
                   error.code != Errc::shutting_down &&
                   (error.code != Errc::unknown_node || schedule_.failures() > quiet_failures) &&
                   std::exchange(last_warning_, error.message()) != error.message()) {
            log_.warn("cannot register our services, and will retry: {error}", {{"error", error}});
        }
        has_succeeded_ = outcome.has_value();
        const std::lock_guard lock(mutex_);
        status_ = std::move(outcome);
        if (status_) synced_version_ = version;
        changed_.notify_all();
    }

    const Serf node_;
    const std::string name_ = node_.memberlist().local_node().name;
    const std::size_t service_count_;
    consul::Catalog catalog_;
    consul::ApiClient client_;
    const Logger log_;
    consul::SyncSchedule schedule_;
    std::string last_warning_;
    std::vector<std::string> reported_foreign_;
    bool has_succeeded_ = false;
    bool has_added_ = false;  // in this step
    TimePoint last_moment_ = TimePoint::max();
    TimePoint last_with_peers_ = now();

    mutable Mutex mutex_;  // guards `wanted_`, `synced_version_` and `status_`
    mutable Condition changed_;
    Wanted wanted_;
    std::uint64_t synced_version_ = 0;
    std::atomic<bool> is_stopped_ = false;
    std::atomic<bool> has_registered_ = false;
    Result<void> status_ =
        Error{Errc::unknown_node, "Consul has not been asked yet, or this node has not joined"};
};

// Runs a Registrar on a thread.
class Registration final : public ConsulRegistration {
public:
    explicit Registration(std::unique_ptr<Registrar> registrar) : registrar_(std::move(registrar)) {}
    Registration(const Registration&) = delete;
    Registration& operator=(const Registration&) = delete;

    ~Registration() override {
        if (origin_.has_forked()) {
            abandon(std::move(registrar_));
            abandon(std::move(thread_));
            return;
        }
        registrar_->stop();
        thread_.join();
    }

    Result<void> status() const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return registrar_->status();
    }
    bool has_registered() const override { return registrar_->has_registered(); }
    Result<void> set_health(std::string_view name, ConsulHealth health, std::string_view note) override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return registrar_->set_health(name, health, note);
    }
    Result<void> wait_until_synced(Duration timeout) const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return registrar_->wait_until_synced(timeout);
    }

private:
    const ForkDetector origin_;
    std::unique_ptr<Registrar> registrar_;
    std::thread thread_ = start_thread("consul", [registrar = registrar_.get()] { registrar->run(); });
};

Result<std::unique_ptr<ConsulRegistration>> start_registrar(const Serf& node,
                                                            std::vector<ConsulService> services,
                                                            consul::Catalog::Foreign foreign,
                                                            const ConsulApi& api, LogSink log) {
    if (auto checked = consul::check_services(services); !checked) return checked.error();
    if (auto here = check_process(node.memberlist()); !here) return here.error();
    try {
        auto client = consul::ApiClient::create(node, api);
        if (!client) return client.error();
        std::vector<LocalService> local;
        local.reserve(services.size());
        for (const ConsulService& service : services) local.push_back({service.name, service.tags});
        set_local_services(node, std::move(local));
        Wanted wanted;
        for (ConsulService& service : services) wanted.services.push_back({std::move(service)});
        auto registrar = std::make_unique<Registrar>(node, std::move(wanted), consul::Catalog(foreign),
                                                     std::move(*client), std::move(log));
        return std::unique_ptr<ConsulRegistration>(std::make_unique<Registration>(std::move(registrar)));
    } catch (const std::system_error& lack) {  // of threads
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
