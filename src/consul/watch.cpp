// Implements watch_service(): a thread that queries Consul for the healthy instances of a service.

#include "base/fork.hpp"
#include "base/logger.hpp"
#include "base/plain_text.hpp"
#include "base/seams/layer_calls.hpp"
#include "base/seams/upper_layer.hpp"
#include "base/start_thread.hpp"
#include "consul/api_calls.hpp"
#include "consul/api_client.hpp"
#include "consul/async_waits.hpp"
#include "consul/lookup.hpp"
#include "consul/waiting.hpp"

namespace memberlist::serf {

namespace {

// Shared by a watch and its thread, because `on_change` may destroy the watch.
class WatchLoop : public std::enable_shared_from_this<WatchLoop> {
public:
    WatchLoop(const Serf& node, ConsulQuery query, consul::ApiClient client, LogSink log)
        : query_(std::move(query)),
          client_(std::move(client)),
          log_(std::move(log), LogLevel::info, node.memberlist().local_node().name),
          lookup_(query_, node.tags()),
          waits_(node.memberlist()) {}

    void run() {
        for (Duration pause{}; sleep(pause);) {
            try {
                step();
                pause = lookup_.due() - consul::now();
            } catch (const std::exception&) {  // no memory or descriptors
                pause = std::chrono::seconds(1);
            }
        }
    }

    void stop() {
        waits_.cancel_all();
        const std::lock_guard lock(mutex_);
        is_stopped_ = true;
        changed_.notify_all();
        client_.wake();
    }

    Result<ConsulInstances> instances() const {
        const std::lock_guard lock(mutex_);
        return lookup_.instances(consul::now());
    }

    Result<ConsulInstances> wait_until_known(Duration timeout) const {
        if (!is_known()) {
            if (auto may = consul::check_may_wait(node(), timeout, "async_wait_until_known()"); !may)
                return may.error();
        }
        std::unique_lock lock(mutex_);
        if (changed_.wait_for(lock, consul::waitable(timeout), [this] { return lookup_.is_known(); }))
            return lookup_.instances(consul::now());
        return Error{Errc::timed_out, lookup_.status().error().message()};
    }

    void begin_async_wait(Duration timeout, Completion<ConsulInstances> done, OpId id) {
        auto fetch = [weak = weak_from_this(), done = std::move(done)](const Error& outcome) mutable {
            if (outcome.code && outcome.code != Errc::timed_out) return done.call_with_detail(outcome, {});
            const auto self = weak.lock();
            if (self == nullptr) return done(Errc::operation_canceled, {});
            const Result<ConsulInstances> known = self->wait_until_known(Duration::zero());
            if (!known) return done.call_with_detail(known.error(), {});
            done(Errc::ok, *known);
        };
        consul::AsyncWaits::start(
            {shared_from_this(), &waits_}, timeout, [this] { return is_known(); },
            taking_detail(std::move(fetch)), id);
    }

    const Memberlist& node() const { return waits_.node(); }

private:
    bool is_known() const {
        const std::lock_guard lock(mutex_);
        return lookup_.is_known();
    }

    // Waits for `pause`. Returns false if the watch has been stopped.
    bool sleep(Duration pause) {
        std::unique_lock lock(mutex_);
        return !changed_.wait_for(lock, consul::waitable(pause), [this] { return is_stopped_.load(); });
    }

    void step() {
        const auto answer = client_.ask(lookup_.request(), [this] { return is_stopped_.load(); });
        if (is_stopped_) return;
        consul::Lookup next = lookup_;  // a copy, so that the answer is parsed without the lock
        const consul::Lookup::Outcome outcome = next.on_answer(consul::now(), answer);
        {
            const std::lock_guard lock(mutex_);
            std::swap(lookup_, next);
            changed_.notify_all();
        }
        waits_.look();
        if (outcome.judgment == consul::Judgment::fail_over) client_.forget_server(lookup_.status().error());
        log_status();
        if (outcome.may_lack_token)
            log_.warn(
                "Consul lists no instance of {service}, but it denies by default, and we have no token; if "
                "there are instances, set CONSUL_HTTP_TOKEN to a token with {permission}",
                {{"service", query_.name}, {"permission", lookup_.permission()}});
        if (!outcome.newly_skipped.empty())
            log_.warn(
                "skipping {count} instances of {service} whose port is not from 0 to 65535: {instances}",
                {{"count", outcome.newly_skipped.size()},
                 {"service", query_.name},
                 {"instances", joined(outcome.newly_skipped, ", ")}});
        if (outcome.is_news && query_.on_change) notify();
    }

    // A node that has just started knows no other servers yet, so its first failures are not worth
    // a warning.
    void log_status() {
        const Result<void>& status = lookup_.status();
        if (!status && !lookup_.instances({}) && consul::now() - started_ < std::chrono::milliseconds(500))
            return;
        const std::string warning = status ? "" : status.error().message();
        if (std::exchange(last_warning_, warning) == warning) return;
        if (status) return log_.info("the instances of {service} are up to date", {{"service", query_.name}});
        log_.warn("cannot look up {service}, and will retry: {error}",
                  {{"service", query_.name}, {"error", status.error()}});
    }

    void notify() const {
        try {
            query_.on_change(*instances());
        } catch (...) {
            log_.error("the watcher of {service} threw an exception", {{"service", query_.name}});
        }
    }

    const ConsulQuery query_;
    consul::ApiClient client_;
    const Logger log_;
    const TimePoint started_ = consul::now();
    std::string last_warning_;

    mutable Mutex mutex_;  // guards `lookup_`, which only the thread changes
    mutable Condition changed_;
    consul::Lookup lookup_;
    std::atomic<bool> is_stopped_ = false;
    consul::AsyncWaits waits_;
};

class Watch final : public ConsulWatch {
public:
    explicit Watch(std::shared_ptr<WatchLoop> loop) : loop_(std::move(loop)) {}
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    ~Watch() override {
        if (origin_.has_forked()) {
            abandon(std::move(loop_));
            abandon(std::move(thread_));
            return;
        }
        loop_->stop();
        if (thread_.get_id() == std::this_thread::get_id()) {
            thread_.detach();
        } else {
            thread_.join();
        }
    }

    Result<ConsulInstances> instances() const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->instances();
    }

    Result<ConsulInstances> wait_until_known(Duration timeout) const override {
        if (origin_.has_forked()) return left_behind_by_fork();
        return loop_->wait_until_known(timeout);
    }

    const Memberlist& node_of_async_wait() const override { return loop_->node(); }
    void begin_async_wait(Duration timeout, Completion<ConsulInstances> done, OpId id) const override {
        if (origin_.has_forked()) return done.call_with_detail(left_behind_by_fork(), {});
        loop_->begin_async_wait(timeout, std::move(done), id);
    }

private:
    const ForkDetector origin_;
    std::shared_ptr<WatchLoop> loop_;
    std::thread thread_ = start_thread("consul-watch", [loop = loop_] { loop->run(); });
};

}  // namespace

Result<std::unique_ptr<ConsulWatch>> watch_service(const Serf& node, ConsulQuery query, const ConsulApi& api,
                                                   LogSink log) {
    if (query.name.empty() || query.name.size() > 512 || query.tag.size() > 512)
        return Error{Errc::invalid_argument, "a watch needs a name; it and the tag have at most 512 bytes"};
    if (query.datacenter.size() > 512 || !std::ranges::all_of(query.datacenter, consul::is_word_letter))
        return Error{Errc::invalid_argument, "a watch's datacenter has at most 512 letters, digits, - and _"};
    if (auto here = check_process(node.memberlist()); !here) return here.error();
    try {
        auto client = consul::ApiClient::create(node, api);
        if (!client) return client.error();
        return std::unique_ptr<ConsulWatch>(std::make_unique<Watch>(
            std::make_shared<WatchLoop>(node, std::move(query), std::move(*client), std::move(log))));
    } catch (const std::system_error& lack) {  // no thread could be started
        return Error{lack.code()};
    }
}

}  // namespace memberlist::serf
