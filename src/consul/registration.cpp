// The thread behind register_services().
#include <condition_variable>
#include <mutex>

#include "base/logger.hpp"
#include "base/metrics.hpp"
#include "base/start_thread.hpp"
#include "base/upper_layer.hpp"
#include "consul/api_client.hpp"
#include "consul/catalog.hpp"

namespace memberlist::serf {

namespace {

class Registrar final : public ConsulRegistration {
public:
    Registrar(Serf node, std::vector<ConsulService> services, consul::ApiClient client, LogSink log)
        : node_(std::move(node)),
          services_(std::move(services)),
          client_(std::move(client)),
          log_(std::move(log), LogLevel::info, name_) {}
    Registrar(const Registrar&) = delete;
    Registrar& operator=(const Registrar&) = delete;

    ~Registrar() override {
        {
            const std::lock_guard lock(mutex_);
            is_stopped_ = true;
        }
        stopped_.notify_one();
        thread_.join();
    }

    Result<void> status() const override {
        const std::lock_guard lock(mutex_);
        return status_;
    }

    bool has_registered() const override { return has_registered_; }

private:
    void run() {
        // Without services, the work is done once the old entries are gone.
        while (!is_stopped_ && !(services_.empty() && has_succeeded_)) {
            try {
                step();
            } catch (const std::exception&) {  // no memory or descriptors
                schedule_.on_synced(now(), false);
            }
            std::unique_lock lock(mutex_);
            stopped_.wait_for(lock, std::chrono::seconds(1), [this] { return is_stopped_.load(); });
        }
    }

    static TimePoint now() { return TimePoint(std::chrono::steady_clock::now().time_since_epoch()); }

    Result<Member> own_member() const {
        auto self = node_.find_member(name_);
        if (self && self->status == MemberStatus::alive) return std::move(*self);
        return Error{Errc::shutting_down, "this node has left"};
    }

    // Without services, there is nothing that an operator would miss.
    void measure(std::uint64_t failed_syncs) const {
        if (services_.empty()) return;
        report_metrics(node_.memberlist(), [services = services_.size(), is_registered = has_succeeded_,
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
            if (now() - last_with_peers_ > std::chrono::seconds(10))
                report(Error{Errc::join_failed, "this node is alone; let it join a Consul server or agent"});
            return;
        }
        last_with_peers_ = now();
        has_added_ = false;
        if (!schedule_.is_due(now(), list.local_node().incarnation)) return;
        auto synced = consul::sync_catalog(*self, services_, std::bind_front(&Registrar::ask, this));
        schedule_.on_synced(now(), synced.has_value());
        if (is_stopped_) return;
        report(std::move(synced));
        measure(has_succeeded_ ? 0 : 1);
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
    void report(Result<void> outcome) {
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
    }

    const Serf node_;
    const std::string name_ = node_.memberlist().local_node().name;
    const std::vector<ConsulService> services_;
    consul::ApiClient client_;
    const Logger log_;
    consul::SyncSchedule schedule_;
    std::string last_warning_;
    bool has_succeeded_ = false;
    bool has_added_ = false;  // in this step
    TimePoint last_moment_ = TimePoint::max();
    TimePoint last_with_peers_ = now();

    mutable std::mutex mutex_;  // guards `status_`
    std::condition_variable stopped_;
    std::atomic<bool> is_stopped_ = false;
    std::atomic<bool> has_registered_ = false;
    Result<void> status_ =
        Error{Errc::unknown_node, "Consul has not been asked yet, or this node has not joined"};
    std::thread thread_ = start_thread("consul", [this] { run(); });
};

}  // namespace

Result<std::unique_ptr<ConsulRegistration>> register_services(const Serf& node,
                                                              std::vector<ConsulService> services,
                                                              const ConsulApi& api, LogSink log) {
    if (const Tags tags = node.tags(); !tags.contains("dc") || !tags.contains("id"))
        return Error{Errc::invalid_argument,
                     "the node is no client of Consul; create it from consul_config()"};
    if (auto checked = consul::check_services(services); !checked) return checked.error();
    auto client = consul::ApiClient::create(api);
    if (!client) return client.error();
    try {
        return std::unique_ptr<ConsulRegistration>(
            std::make_unique<Registrar>(node, std::move(services), std::move(*client), std::move(log)));
    } catch (const std::system_error& lack) {  // of threads
        return Error{lack.code()};
    }
}

}  // namespace memberlist::serf
